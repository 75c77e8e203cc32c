import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { nodeWorld } from "@skein/base";
import { afterEach, beforeEach, expect, test } from "vitest";
import { mustRun } from "../package/must-run.ts";
import { commitNumber, testsAffectedSince } from "./checkout.ts";

const world = nodeWorld();
let folder = "";

const git = (...args: string[]) =>
  mustRun(world, "git", ["-c", "user.name=Ann", "-c", "user.email=ann@example.com", ...args], {
    cwd: folder,
    env: { GIT_COMMITTER_DATE: "1800000000 +0000" },
  });
const write = (name: string, text: string) => writeFile(join(folder, "src", name), text);

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), "skein-checkout-test-"));
  await mkdir(join(folder, "src"));
  for (const name of ["edited", "moved", "same", "übung"]) {
    await write(`${name}.ts`, `export const name = "${name}";`);
    await write(`${name}.test.ts`, `import "./${name}.ts";`);
  }
  await git("init");
  await git("add", ".");
  await git("commit", "-m", "first");
  await write("übung.ts", "");
  await git("commit", "-am", "second");
});
afterEach(() => rm(folder, { recursive: true }));

test("edited, moved and new files count, and commits after the given one", async () => {
  expect(await testsAffectedSince(world, folder, "HEAD")).toEqual([]);
  await write("edited.ts", "");
  await write("new.test.ts", "");
  await git("mv", "src/moved.ts", "src/elsewhere.ts");
  await rm(join(folder, "src/same.test.ts"));
  const uncommitted = ["src/edited.test.ts", "src/moved.test.ts", "src/new.test.ts"];
  expect(await testsAffectedSince(world, folder, "HEAD")).toEqual(uncommitted);
  expect(await testsAffectedSince(world, folder, "HEAD~")).toEqual([...uncommitted, "src/übung.test.ts"]);
});

test.each(["mian", "--all", "src"])("%s is not a commit", async (name) => {
  await expect(testsAffectedSince(world, folder, name)).rejects.toThrow(`there is no commit ${name}`);
});

test("commits are counted, except in a shallow clone", async () => {
  expect(await commitNumber(world, folder)).toBe(2);
  await git("clone", "--depth=1", `file://${folder}`, "shallow");
  expect(await commitNumber(world, join(folder, "shallow"))).toBe(1_800_000_000);
});
