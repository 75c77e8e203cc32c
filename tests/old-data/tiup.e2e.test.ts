/** A home of version 0.2.0: the DM cluster `moving`, the cluster `shop` with an unfinished `rotatessh`, the history and the audit logs. */
import { readdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { nodeWorld } from "@skein/base";
import { checkoutFolder } from "@skein/servers";
import { expect, test } from "vitest";
import { unpackOldData } from "./packed-folder.ts";

const world = nodeWorld();

const tiup = (home: string, line: string) =>
  world.processes.run(join(checkoutFolder, "bin/tiup"), line.split(" "), { env: { TIUP_HOME: home } });

test("a home of the second format opens whole", async () => {
  const home = await unpackOldData("tiup-2");
  for (const [line, expected] of [
    ["history", /tiup cluster resume shop/],
    ["dm show-config moving", /host: 203\.0\.113\.103/],
    ["cluster audit", /tiup cluster list/],
    ["cluster resume shop --dry-run", /Revoke the old key\s+203\.0\.113\.104/],
  ] as const)
    expect(await tiup(home, line), line).toMatchObject({ code: 0, stdout: expect.stringMatching(expected) as string });
  for (const folder of ["", "storage/dm", "storage/cluster"]) expect(await readFile(join(home, folder, "FORMAT"), "utf8")).toBe("3\n");
});

test.each(["", "storage/dm"])("a newer format of the folder %j is refused before anything is written there", async (name) => {
  const home = await unpackOldData("tiup-2");
  const folder = join(home, name);
  await writeFile(join(folder, "FORMAT"), "99\n");
  const contents = async () => {
    const files = (await readdir(folder, { recursive: true, withFileTypes: true })).filter((entry) => entry.isFile());
    return Promise.all(files.map((file) => readFile(join(file.parentPath, file.name), "utf8")));
  };
  const before = await contents();
  const { code, stderr } = await tiup(home, "dm list");
  expect([code, stderr]).toEqual([1, expect.stringContaining(`the tiup folder ${folder} has format 99`)]);
  expect(await contents()).toEqual(before);
});
