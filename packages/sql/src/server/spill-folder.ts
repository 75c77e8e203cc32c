import { join } from "node:path";
import type { World } from "@skein/base";
import { sqlServerErrors } from "./errors.ts";

/** `server` includes an address, which only one server can have, so other folders with its prefix were left by a crash. */
export async function makeSpillFolder({ disk, random, log }: World, parent: string, server: string): Promise<string> {
  const prefix = `${encodeURIComponent(server)}-`;
  const folder = join(parent, prefix + Buffer.from(random.bytes(8)).toString("hex"));
  try {
    await disk.makeFolder(folder);
    const leftovers = (await disk.list(parent)).filter((name) => name.startsWith(prefix)).map((name) => join(parent, name));
    for (const path of leftovers.filter((each) => each !== folder))
      await disk
        .remove(path, { recursive: true })
        .catch((error: unknown) => log.warn("cannot remove old temporary files", { path, error }));
    return folder;
  } catch (error) {
    throw sqlServerErrors.badTemporaryFolder([parent], error);
  }
}
