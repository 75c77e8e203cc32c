/** What every kind of dump folder does when a worker wakes after its successor has begun. */
import { expect } from "vitest";
import { type DumpFolder, readWhole } from "../dump/dump-folder.ts";

export async function expectEarlierClaimRefused(folder: DumpFolder): Promise<void> {
  const [begun, next] = ["d.t.0.sql", "d.t.1.sql"];
  const frozen = await folder.claim("src");
  await frozen.write("d.gone-schema.sql", "old");
  await using open = await frozen.create(begun);
  await open.append(Buffer.from("old"));

  const successor = await folder.claim("src");
  for (const name of [begun, next]) await successor.write(name, "new");
  await successor.finish("new");

  const createNext = async () => {
    await using file = await frozen.create(next);
    await file.append(Buffer.from("old"));
    await file.finish();
  };
  for (const write of [() => open.finish(), createNext, () => frozen.write(next, "old"), () => frozen.finish("old")])
    await expect(write()).rejects.toThrow("another worker has begun a dump");
  const names = [...((await folder.list())?.keys() ?? [])].filter((name) => name !== "src.source-id");
  expect(names).toEqual([begun, next, "metadata"]);
  for (const name of names) expect(String(await readWhole(folder, name, 100)), name).toBe("new");
}
