/** Archives that run where they are unpacked. */
import { join } from "node:path";
import type { World } from "@skein/base";
import { localPlatform } from "@skein/operator";
import { makePrivateFolder } from "@skein/servers";
import { packageVersion } from "../release.ts";
import { makeBundles } from "./bundles.ts";
import { installationFiles, launcher } from "./installation.ts";
import { createPacker, inFolder } from "./tarball.ts";

/**
 * Builds `<name>-v<version>-linux-<machine>.tar.gz`, which unpacks to the folder `<name>`, and yields the paths in the
 * order of the names. The same commit gives the same bytes.
 */
export async function* makeArchives(world: World, names: readonly string[], outFolder: string): AsyncGenerator<string> {
  const bundles = await makeBundles(world, await makePrivateFolder(world, "package"));
  const pack = createPacker(world.disk);
  for (const name of names) {
    const files = [launcher(name, ".", name), ...(await installationFiles(world.disk, bundles, name))];
    const path = join(outFolder, `${name}-v${packageVersion()}-${localPlatform.replace("/", "-")}.tar.gz`);
    await world.disk.writeFileAtomic(path, await pack(inFolder(name, files)), { mode: 0o666 }); // restricted by the user's umask
    yield path;
  }
}
