import { mkdtemp, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { builtFrom, nodeWorld } from "@skein/base";
import { checkoutFolder } from "@skein/servers";
import { afterAll, beforeAll, expect, test } from "vitest";
import { makeArchives } from "./archive.ts";
import { makeBundles } from "./bundles.ts";
import { programs } from "./programs.ts";

const world = nodeWorld();
const run = async (command: string, args: readonly string[], cwd = folder) => {
  const { code, stdout, stderr } = await world.processes.run(command, args, { cwd });
  if (code !== 0) throw new Error(`${command} ${args.join(" ")} ended with code ${code}:\n${stdout}${stderr}`);
  return `${stdout}${stderr}`;
};

let folder = "";
/** A host's folder, and a PATH with all programs of this machine but Node's. */
let host = "";
let path = "";
/** A project of a user, outside of the checkout, that has Skein from npm. */
let project = "";
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), "skein-package-test-"));
  [host, path, project] = [join(folder, "host"), join(folder, "bin"), join(folder, "project")];
  const unpack = async () => {
    const archives: string[] = [];
    for await (const archive of makeArchives(world, ["skein", "pd-ctl"], folder)) archives.push(archive);
    await run("sh", ["-ec", 'mkdir "$1" "$2"; ln -s /usr/bin/* "$2"; rm -f "$2"/node "$2"/np[mx]', "sh", host, path]);
    for (const archive of archives) await run("tar", ["-xf", archive, "-C", host]);
  };
  const install = async () => {
    await run("npm", ["pack", "--pack-destination", folder], checkoutFolder);
    await world.disk.makeFolder(project);
    await run("npm", ["init", "--yes"], project);
    await run("npm", ["install", "--offline", "--no-audit", "--no-fund", join(folder, "skein-0.1.0.tgz")], project);
  };
  await Promise.all([unpack(), install()]);
});
afterAll(() => rm(folder, { recursive: true }));
/** What a program of the unpacked archives is started with: nothing of this machine's Node is found by accident. */
const onHost = (program: string, args: readonly string[]) =>
  ["env", ["-i", `PATH=${path}`, `HOME=${host}`, `TMPDIR=${host}`, join(host, program), ...args]] as const;

test("each program says from which commit it is; an archive of one has it on top", async () => {
  expect((await readdir(host)).sort()).toEqual(["pd-ctl", "skein"]);
  const { commit, time } = builtFrom();
  expect(commit).toMatch(/^[0-9a-f]{40}$/);
  const texts = [...programs.map(({ name }) => `skein/bin/${name}`), "skein/skein", "pd-ctl/pd-ctl"].map(async (program) => {
    const { code, stdout, stderr } = await world.processes.run(...onHost(program, ["-V"]));
    expect(code).toBe(0);
    return `${stdout}${stderr}`;
  });
  for (const text of await Promise.all(texts)) {
    expect(text).toMatch(/^Release Version: +v?\d+\.\d+\.\d+/m);
    expect(text).toMatch(new RegExp(`^Git Commit Hash: +${commit}(-dirty)?$`, "m"));
    expect(text).toMatch(new RegExp(`^UTC Build Time: +${time}$`, "m"));
  }
});

test("the same sources give the same bundles, which name no folder of whoever packed them", async () => {
  const again = join(folder, "again");
  await makeBundles(world, again);
  const names = await readdir(again);
  expect(names.length).toBeGreaterThan(programs.length);
  for (const name of names) {
    const bytes = await readFile(join(again, name));
    expect(bytes.equals(await readFile(join(host, "skein/lib", name)))).toBe(true);
    expect(bytes.includes(checkoutFolder)).toBe(false);
  }
});

test("the archive migrates a database", async () => {
  const { code, stdout, stderr } = await world.processes.run(...onHost("skein/skein", ["demo", "--rows", "20_000", "--seconds", "1"]));
  expect(`${stdout}${stderr}`).toContain("EQUAL: every row of the source is in the target");
  expect(code).toBe(0);
});

test("the archive runs a region store, and the documented program writes to it and reads from it", async () => {
  const playground = world.processes.spawn(...onHost("skein/skein", ["playground", "--network", "loopback"]));
  const endpoint = Promise.withResolvers<string>();
  let text = "";
  for (const stream of [playground.stdout, playground.stderr])
    stream?.on("data", (part: Buffer) => {
      text += part.toString("utf8");
      const found = /^ready: --pd (\S+) /m.exec(text)?.[1];
      if (found !== undefined) endpoint.resolve(found);
    });
  void playground.exited.then(({ code }) => endpoint.reject(new Error(`it ended with code ${code}:\n${text}`)));
  try {
    const page = await readFile(join(checkoutFolder, "docs/install.md"), "utf8");
    const example = /```js\n([^]*?)```/.exec(page)?.[1]?.replace("127.0.0.1:2379", await endpoint.promise) ?? "";
    for (const name of ["hello.mjs", "hello.mts"]) await writeFile(join(project, name), example);
    const typed = run(
      join(checkoutFolder, "node_modules/.bin/tsc"),
      ["--noEmit", "--strict", "--module", "nodenext", "hello.mts"],
      project,
    );
    expect(await run(process.execPath, ["hello.mjs"], project)).toBe("hello\n");
    expect(await typed).toBe("");
    const query = ["-u", await endpoint.promise, "store", "--jq", ".stores | type"];
    for (const program of ["skein/bin/pd-ctl", "pd-ctl/pd-ctl"]) expect(await run(...onHost(program, query))).toBe('"array"\n');
    expect(await run("npx", ["pd-ctl", ...query], project)).toBe('"array"\n');
  } finally {
    playground.kill("SIGINT");
  }
  expect((await playground.exited).code).toBe(0);
});

test("npm installs the commands, and nothing that only a checkout needs", async () => {
  expect(await run("npx", ["dmctl", "--help"], project)).toContain("Usage:");
  expect(await run("npx", ["skein", "demo", "--help"], project)).toContain("--rows");
  expect(await run("npx", ["tikv-server", "-V"], project)).toContain(builtFrom().commit);
  expect(await readdir(join(project, "node_modules"))).toEqual([".bin", ".package-lock.json", "skein"]);
  const installed = await readdir(join(project, "node_modules/skein"), { recursive: true });
  expect(installed.filter((file) => /test|bench|src|(?<!\.d)\.m?ts$/.test(file))).toEqual([]);
});

test("a Node that is too old is told so, and setting up a checkout builds nothing", async () => {
  const old = join(folder, "old");
  await world.disk.makeFolder(old);
  await world.disk.writeFileAtomic(join(old, "node"), "#!/bin/sh\necho v20.1.0\n", { mode: 0o755 });
  const command = ["-i", `PATH=${old}:${path}`, join(project, "node_modules/.bin/dmctl"), "--help"];
  expect(await world.processes.run("env", command)).toMatchObject({
    code: 1,
    stderr: expect.stringContaining("Node 24 or newer is required"),
  });
  await run("npm", ["run", "prepare"], checkoutFolder);
  expect(await world.disk.stat(join(checkoutFolder, "lib"))).toBeNull();
});
