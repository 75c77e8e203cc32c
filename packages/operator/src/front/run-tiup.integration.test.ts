import { once } from "node:events";
import { appendFile, cp, mkdtemp, readdir, readFile, readlink, rm, stat, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Readable } from "node:stream";
import { nodeWorld, skeinFolder } from "@skein/base";
import { afterAll, beforeAll, beforeEach, expect, onTestFinished, test } from "vitest";
import { runTiup } from "./run-tiup.ts";

const world = nodeWorld();
let [top, home] = ["", ""];

/** In this process. `~` stands for the home and `^` for the folder that all tests share. */
async function tiup(line: string) {
  const output = { stdout: "", stderr: "" };
  const stream = (name: keyof typeof output) => ({ write: (text: string) => Boolean((output[name] += text)) }) as NodeJS.WriteStream;
  const streams = { stdin: {} as NodeJS.ReadStream, stdout: stream("stdout"), stderr: stream("stderr") };
  const session = {
    world,
    env: { TIUP_HOME: home },
    ...streams,
    signal: new AbortController().signal,
    forwardSignals: () => new DisposableStack(),
  };
  const code = await runTiup(
    session,
    line.split(" ").map((word) => word.replace("~", home).replace("^", top)),
  );
  return { code, ...output };
}

async function ok(line: string): Promise<string> {
  const { code, stdout, stderr } = await tiup(line);
  expect(code, stderr).toBe(0);
  return stdout;
}
const refused = async (line: string, text: string) =>
  expect(await tiup(line)).toMatchObject({ code: 1, stderr: expect.stringContaining(text) });
const versions = async (flags = "") =>
  (JSON.parse(await ok(`list hello --format json${flags}`)) as { version: string }[]).map((row) => row.version);
const lastRun = () => readFile(join(home, "ran"), "utf8");

const hello = `#!/bin/sh
echo "\${TIUP_COMPONENT_INSTALL_DIR##*/} [$TIUP_USER_INPUT_VERSION] $*" >"\${TIUP_HOME:?}/ran"
case $1 in exit) exit "$2" ;; echo) exec cat ;; esac
`;

beforeAll(async () => {
  top = await mkdtemp(join(tmpdir(), "skein tiup test-"));
  home = join(top, "first");
  await writeFile(join(top, "hello"), hello, { mode: 0o755 });
  await world.processes.run("tar", ["-czf", "hello.tgz", "./hello"], { cwd: top });
  for (const line of ["init ~/mirror", "set ~/mirror", "genkey", "grant ops --name Operators"]) await ok(`mirror ${line}`);
  for (const version of ["v1.9.0", "v1.10.0", "v2.0.0-nightly-1"])
    await ok(`mirror publish hello ${version} ^/hello.tgz hello --desc Greets`);
});
beforeEach(async () => {
  home = await mkdtemp(join(top, "case-"));
  await cp(join(top, "first"), home, { recursive: true });
  await ok("mirror set ~/mirror");
});
afterAll(() => rm(top, { recursive: true }));

test("without a mirror, says how to make and set one", async () => {
  await ok("mirror set --reset");
  for (const line of ["list", "dmctl", "update --self"])
    await refused(line, "`./skein package --mirror DIR`, then run `tiup mirror set DIR`");
  expect(await ok("mirror clone --help")).toContain("--full");
});

test("lists components and versions", async () => {
  await ok("mirror publish hidden v1.0.0 ^/hello.tgz hello --hide");
  expect(await ok("list")).toBe("Available components:\nName   Owner  Description\n----   -----  -----------\nhello  ops    Greets\n");
  await ok("install hello");
  expect(await ok("list --all --verbose")).toMatch(/hello +ops +v1.10.0 +linux.*\nhidden/);
  expect(await ok("list hello")).toMatch(/\nv1.9.0 +\d{4}.*\nv1.10.0 +YES .*\nnightly -> v2.0.0-nightly-1 /);
});

test("runs the installed version until it is updated, also without the mirror", async () => {
  expect(await tiup("hello:1.9.0 exit 7")).toMatchObject({
    code: 7,
    stdout: "",
    stderr: expect.stringContaining("Starting component hello:"),
  });
  expect(await lastRun()).toBe("v1.9.0 [v1.9.0] exit 7\n");
  expect((await tiup("help hello")).stderr).toContain("v1.9.0 -> v1.10.0");
  expect(await lastRun()).toBe("v1.9.0 [] --help\n");
  await ok("update --all");
  await ok("update hello --nightly");
  await rm(join(home, "mirror"), { recursive: true });
  await ok("hello $(x);");
  expect(await lastRun()).toBe("v1.10.0 [] $(x);\n");
  expect(await ok("--binary hello:nightly")).toBe(`${home}/components/hello/v2.0.0-nightly-1/hello\n`);
  expect(await readdir(join(home, "data"))).toEqual([]);
});

test("runs what upstream TiUP installed, and reads its history", async () => {
  await cp(join(top, "hello"), join(home, "components/hello/v0.5.0/hello"));
  await writeFile(
    join(home, "history/tiup-history-10"),
    '{"time":"2026-01-02T03:04:05.678+08:00","command":"tiup dm list","exit_code":0}\n',
  );
  await ok("hello");
  expect(await lastRun()).toBe("v0.5.0 [] \n");
  expect(await ok("history 2")).toMatch(/-\n2026-01-02T03:04:05\+08:00 +tiup dm list +0\n.* tiup hello +0\n/);
});

test("simultaneous first runs succeed, and clear away an installation that was killed", async () => {
  await cp(join(top, "hello"), join(home, "components/hello/v1.10.0~0123/hello"));
  await Promise.all([ok("hello"), ok("hello"), ok("hello")]);
  expect(await readdir(join(home, "components/hello"))).toEqual([".lock", "v1.10.0"]);
});

test("a failed reinstallation keeps the installed version", async () => {
  await ok("install hello");
  for (const name of await readdir(join(home, "mirror"))) if (name.endsWith(".gz")) await appendFile(join(home, "mirror", name), "x");
  await refused("install hello --force", "checksum mismatch");
  await ok("hello");
});

test("links, updates itself and uninstalls", async () => {
  await ok("mirror publish tiup v1.0.0 ^/hello.tgz hello");
  for (const line of ["update --self", "install hello hello:v1.9.0", "link hello"]) await ok(line);
  expect(await readlink(join(home, "bin/hello"))).toBe(join(home, "components/hello/v1.10.0/hello"));
  await ok("unlink hello");
  await ok("uninstall hello:v1.10.0");
  expect(await versions(" --installed")).toEqual(["v1.9.0"]);
  await ok("uninstall --all");
  expect(await versions(" --installed")).toEqual([]);
  expect(await readFile(join(home, "bin/tiup"), "utf8")).toBe(hello);
  await ok("uninstall --self");
  expect(await readdir(join(home, "bin"))).toEqual(["root.json"]);
});

test("clones a part with new keys, and merges the rest", async () => {
  await ok("mirror clone ~/clone --hello v1.9.0");
  await ok("mirror set ~/clone");
  expect(await versions()).toEqual(["v1.9.0"]);
  await ok("mirror merge ~/mirror");
  expect(await versions()).toEqual(["v1.9.0", "v1.10.0", "v2.0.0-nightly-1"]);
  await ok("hello");
  await ok("mirror set ~/clone --root ~/mirror/root.json");
  await refused("list", "not signed by enough trusted keys");
});

test("withdraws a version or a component, and offers it again", async () => {
  await ok("mirror modify hello:v1.10.0 --yank");
  await ok("hello");
  expect(await lastRun()).toContain("v1.9.0");
  await ok("mirror modify hello --yank");
  await ok("mirror modify hello --desc Waves");
  await refused("list hello", "unknown component");
  for (const what of ["hello", "hello:v1.10.0"]) await ok(`mirror modify ${what} --yank=false`);
  expect(await versions()).toContain("v1.10.0");
  expect(await ok("list")).toContain("Waves");
});

test("a component's new owner replaces the old one", async () => {
  for (const line of ["genkey -n dba", "grant dba -k ~/keys/dba.json", "transfer-owner hello dba -k ~/keys/dba.json"])
    await ok(`mirror ${line}`);
  expect(await ok("list")).toMatch(/hello +dba/);
  await refused("mirror modify hello --yank", "may not publish");
});

test("a home follows a rotation of the mirror's keys, and then refuses the old ones", async () => {
  await ok("mirror rotate");
  await ok("install hello");
  await cp(join(top, "first/mirror"), join(home, "mirror"), { recursive: true });
  await refused("list", "not signed by enough trusted keys");
});

test("an edited manifest is valid once its owner has signed it", async () => {
  const file = join(home, "mirror/3.hello.json");
  await writeFile(file, (await readFile(file, "utf8")).replace("Greets", "Shouts"));
  await refused("list hello", "not signed by enough trusted keys");
  await ok("mirror sign ~/mirror/3.hello.json");
  expect(await ok("list")).toContain("Shouts");
});

test("keeps secrets private", async () => {
  const { stderr } = await tiup("-T kept hello --password hunter2");
  expect(await lastRun()).toContain("hunter2");
  for (const text of [stderr, await ok("history"), await ok("status")]) expect(text).toContain("--password ******");
  const key = await ok("mirror genkey --public");
  await ok("mirror genkey");
  expect(await ok("mirror genkey --public")).toBe(key);
  expect((await stat(join(home, "keys/private.json"))).mode & 0o777).toBe(0o600);
});

test("prints its environment and cleans up its history", async () => {
  expect(await ok("env")).toContain(`TIUP_MIRRORS="${home}/mirror"`);
  expect(await ok("env TIUP_HOME TIUP_SSH_PATH")).toBe(`${home}\n\n`);
  expect(await ok("history cleanup")).toContain(": 0");
  await ok("history cleanup --all -y");
  expect(JSON.parse(await ok("history --format json"))).toMatchObject([{ command: "tiup history cleanup --all -y" }]);
});

test.each([
  ["instal", "Did you mean `tiup install`?"],
  ["install nosuch", "unknown component nosuch"],
  ["update --self", "unknown component tiup"],
  ["hello:v9.9.9", "available: v1.9.0, v1.10.0"],
  ["uninstall hello", "tiup uninstall hello --all"],
  ["uninstall .. --all", "not a valid component name"],
  ["-T ../x hello", "not a valid tag"],
  ["--binpath ~/nothing hello", "cannot start"],
  ["list --format xml", "default or json"],
  ["mirror sett", "unknown command: sett"],
  ["mirror set ~/nothing", "cannot read root.json"],
  ["mirror init ~/mirror", "not an empty directory"],
  ["mirror modify hello", "say what to change"],
  ["mirror modify hello: --yank", "not a valid SemVer"],
  ["mirror modify hello:v3.0.0 --yank", "unknown version"],
  ["mirror transfer-owner hello nobody", "The owners are: ops"],
  ["mirror sign ^/hello", "is damaged"],
  ["mirror grant ops", "owner ops exists"],
  ["mirror clone ~/mirror --full", "into itself"],
  ["mirror clone ~/clone --helo all", "unknown component helo"],
  ["mirror publish x 1.0.0x ^/hello.tgz hello", "not a valid SemVer"],
  ["mirror publish x v1.0.0 ^/hello.tgz wrong", "lacks the entry wrong"],
  ["mirror publish x v1.0.0 ^/hello hello", "cannot use the package"],
  ["mirror publish index v1.0.0 ^/hello.tgz hello", "uses this name itself"],
])("refuses: tiup %s", refused);

test("a component gets the input and the signals of the real process", async () => {
  const child = world.processes.spawn(join(skeinFolder(), "bin/tiup"), ["-T", "kept", "hello", "echo"], {
    env: { TIUP_HOME: home, TIUP_MIRRORS: "" },
  });
  onTestFinished(() => void child.stdin?.end());
  child.stdin?.write("typed\n");
  expect(String(await once(child.stdout as Readable, "data"))).toBe("typed\n");
  await expect.poll(() => ok("status"), { timeout: 60_000 }).toMatch(/kept +hello +\d+ +RUNNING/);
  for (const line of ["clean --all", "-T kept hello"]) await refused(line, "kept is still running");
  child.kill("SIGTERM");
  expect(await child.exited).toEqual({ code: 143, signal: null });
  await ok("clean kept");
  expect(await readdir(join(home, "data"))).toEqual([]);
});

test("errors have the same form as those of tiup dm, also in JSON", async () => {
  await refused("list nope", "Error: [code=80009] unknown component nope");
  expect(JSON.parse((await tiup("list nope --format json")).stderr)).toMatchObject({ code: 80009 });
});
