/** What `./skein test` asks git about the checkout. */
import { join } from "node:path";
import type { World } from "@skein/base";
import { UsageError } from "../command.ts";
import { mustRun } from "../package/must-run.ts";
import { affectedTests, type Sources, sourcePattern } from "./core/affected-tests.ts";

/** The test files that the differences between a commit and the working tree can affect. */
export async function testsAffectedSince(world: World, checkout: string, commit: string): Promise<string[]> {
  const args = ["rev-parse", "--verify", "--quiet", "--end-of-options", `${commit}^{commit}`];
  const { code, stdout, stderr } = await world.processes.run("git", args, { cwd: checkout });
  if (code !== 0) throw new UsageError(stderr.trim() || `there is no commit ${commit}`);
  const changed = [
    // Without renames, a moved file is listed under both of its names.
    ...(await listPaths(world, checkout, ["diff", "-z", "--name-only", "--no-renames", stdout.trim(), "--"])),
    ...(await listPaths(world, checkout, ["ls-files", "-z", "--others", "--exclude-standard"])),
  ];
  return affectedTests(await readSources(world, checkout), changed);
}

export async function readSources(world: World, checkout: string): Promise<Sources> {
  const sources = new Map<string, string>();
  for (const path of await listPaths(world, checkout, ["ls-files", "-z", "--cached", "--others", "--exclude-standard"]))
    if (sourcePattern.test(path) && (await world.disk.stat(join(checkout, path))) !== null)
      sources.set(path, new TextDecoder().decode(await world.disk.readFile(join(checkout, path))));
  return sources;
}

/** The number of commits. A shallow clone always has the same number, so there it is the time of the last commit. */
export async function commitNumber(world: World, checkout: string): Promise<number> {
  const git = async (...args: string[]) => (await mustRun(world, "git", args, { cwd: checkout })).trim();
  const isShallow = (await git("rev-parse", "--is-shallow-repository")) === "true";
  return Number(isShallow ? await git("log", "-1", "--format=%ct") : await git("rev-list", "--count", "HEAD"));
}

const listBytesMax = 256 * 2 ** 20;

async function listPaths(world: World, checkout: string, args: readonly string[]): Promise<string[]> {
  const list = await mustRun(world, "git", args, { cwd: checkout, outputLimitBytes: listBytesMax });
  return list.split("\0").filter((path) => path !== "");
}
