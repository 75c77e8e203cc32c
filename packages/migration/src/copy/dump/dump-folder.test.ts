import { mkdtempDisposable } from "node:fs/promises";
import { tmpdir } from "node:os";
import { nodeWorld } from "@skein/base";
import { expect, test } from "vitest";
import { claimDiskFolder } from "./disk-claim.ts";
import { type DumpFolder, listDump } from "./dump-folder.ts";

test.each(["d.t.0.csv", "d.t.0.sql.gz", "d.t.0.parquet"])("a dump with %s is refused rather than loaded without its rows", async (name) => {
  const folder: Partial<DumpFolder> = { path: "dump", list: async () => new Map(["metadata", name].map((each) => [each, 1])) };
  await expect(listDump(folder as DumpFolder)).rejects.toThrow(`dump/${name} cannot be loaded`);
});

test("a table whose name is too long for a file is refused by that name", async () => {
  await using folder = await mkdtempDisposable(`${tmpdir()}/skein-dump-`);
  const claim = await claimDiskFolder(nodeWorld(), folder.path, "s");
  const nameOf = (table: string) => `${"庫".repeat(40)}.${table}-schema.sql`;
  await claim.write(nameOf("表".repeat(41)), "");
  const longer = nameOf(`${"表".repeat(41)}2`);
  await expect(claim.write(longer, "")).rejects.toMatchObject({ code: 32001, detail: expect.stringContaining(longer) });
});
