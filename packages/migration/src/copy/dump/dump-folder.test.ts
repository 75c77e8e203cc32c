import { expect, test } from "vitest";
import { type DumpFolder, listDump } from "./dump-folder.ts";

test.each(["d.t.0.csv", "d.t.0.sql.gz", "d.t.0.parquet"])("a dump with %s is refused rather than loaded without its rows", async (name) => {
  const folder: Partial<DumpFolder> = { path: "dump", list: async () => new Map(["metadata", name].map((each) => [each, 1])) };
  await expect(listDump(folder as DumpFolder)).rejects.toThrow(`dump/${name} cannot be loaded`);
});
