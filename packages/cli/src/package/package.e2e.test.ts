import { once } from "node:events";
import { mkdtemp, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Readable } from "node:stream";
import { builtFrom, type Child, freePort, nodeWorld } from "@skein/base";
import { checkoutFolder, openSql } from "@skein/servers";
import { isLong } from "@skein/sim";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { makeBundles } from "./bundles.ts";
import { programs } from "./programs.ts";

const world = nodeWorld();
const run = async (command: string, args: readonly string[], cwd = folder) => {
  const { code, stdout, stderr } = await world.processes.run(command, args, { cwd });
  if (code !== 0) throw new Error(`${command} ${args.join(" ")} ended with code ${code}:\n${stdout}${stderr}`);
  return `${stdout}${stderr}`;
};

let folder = "";
/** A host's folder, and a PATH with all programs of this machine but Node's and etcd. */
let host = "";
let path = "";
/** A project of a user, outside of the checkout, that has Skein from npm. */
let project = "";
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), "skein-package-test-"));
  [host, path, project] = [join(folder, "host"), join(folder, "bin"), join(folder, "project")];
  const unpack = async () => {
    await run("sh", ["-ec", 'umask 022; "$0" package skein pd-ctl --out packages', join(checkoutFolder, "skein")]);
    const archives = (await readdir(join(folder, "packages"))).map((name) => join("packages", name));
    await run("sh", ["-ec", 'mkdir "$1" "$2"; ln -s /usr/bin/* "$2"; rm -f "$2"/node "$2"/np[mx] "$2"/etcd', "sh", host, path]);
    for (const archive of archives) await run("tar", ["-xf", archive, "-C", host]);
  };
  const install = async () => {
    await run("npm", ["pack", "--pack-destination", folder], checkoutFolder);
    await world.disk.makeFolder(project);
    await run("npm", ["init", "--yes"], project);
    await run("npm", ["install", "--offline", "--no-audit", "--no-fund", join(folder, "skein-0.3.0.tgz")], project);
  };
  await Promise.all([unpack(), install()]);
});
afterAll(async () => {
  playground?.kill("SIGINT");
  const ended = await playground?.exited;
  await rm(folder, { recursive: true });
  if (ended !== undefined && ended.code !== 0) throw new Error(`the playground exited with code ${ended.code}`);
});
/** Starts a program of the unpacked archives with no other Node in reach. */
const onHost = (program: string, args: readonly string[]) =>
  ["env", ["-i", `PATH=${path}`, `HOME=${host}`, `TMPDIR=${host}`, join(host, program), ...args]] as const;

test("every program reports its commit", async () => {
  expect((await readdir(host)).sort()).toEqual(["pd-ctl", "skein"]);
  const { commit, time } = builtFrom();
  expect(commit).toMatch(/^[0-9a-f]{40}$/);
  const texts = [...programs.map((name) => `skein/bin/${name}`), "skein/skein", "pd-ctl/pd-ctl"].map(async (program) => {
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

test("the archive and the npm package contain the manual", async () => {
  for (const root of [join(host, "skein"), join(project, "node_modules/skein")])
    for (const page of ["README.md", "CONTRIBUTING.md", "bench/README.md", "docs/errors.md", "docs/migration/quick-start.md"])
      expect(await readFile(join(root, page), "utf8")).toMatch(/^# /);
});

test("the archive explains the errors of every system", async () => {
  const { code, stdout } = await world.processes.run(...onHost("skein/skein", ["explain", "-11901", "1205", "80203"]));
  expect([code, stdout.match(/^-?\d+/gm)]).toEqual([0, ["-11901", "1205", "80203"]]);
});

test("a server names a missing etcd before it joins, and a data folder that it cannot create", async () => {
  const url = async () => `http://127.0.0.1:${await freePort(world)}`;
  const start = async (...args: string[]) =>
    world.processes.run(...onHost("skein/bin/pd-server", ["-client-urls", await url(), "-peer-urls", await url(), ...args]));
  expect(await start("-data-dir", join(folder, "pd"), "-join", await url())).toMatchObject({
    code: 1,
    stderr: expect.stringMatching(/code=63029.*apt-get install etcd-server/),
  });
  expect(await start("-data-dir", join(host, "skein/LICENSE/pd"))).toMatchObject({
    code: 1,
    stderr: expect.stringContaining("code=61017"),
  });
});

test("the playground reports a missing etcd in one line", async () => {
  expect(await world.processes.run(...onHost("skein/skein", ["playground", "--pd", "3", "--name", "no-etcd"]))).toMatchObject({
    code: 1,
    stderr: "skein: several pd-servers need etcd; run as root: apt-get update && apt-get install etcd-server\n",
  });
});

test("a program that is typed as a command of skein is pointed out", async () => {
  expect(await world.processes.run(...onHost("skein/skein", ["dmctl"]))).toMatchObject({
    code: 2,
    stderr: "skein: dmctl is a separate program; try: dmctl --help\n",
  });
});

test("other users can read the archives", async () => {
  expect(await run("sh", ["-c", "stat -c %a packages packages/*"])).toBe("755\n644\n644\n");
});

test("the same sources give the same bundles, without paths of the build machine", async () => {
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

/** The addresses of a playground from the archive, started on first use. */
const servers = () => (addresses ??= startPlayground());
const regionStore = async () => (await servers()).pd;
type Addresses = { readonly pd: string; readonly sqlPort: number };
let addresses: Promise<Addresses> | undefined;
let playground: Child | undefined;

function startPlayground(): Promise<Addresses> {
  playground = world.processes.spawn(...onHost("skein/skein", ["playground", "--network", "loopback", "--sql", "1"]));
  const endpoint = Promise.withResolvers<Addresses>();
  let text = "";
  for (const stream of [playground.stdout, playground.stderr])
    stream?.on("data", (part: Buffer) => {
      text += part.toString("utf8");
      const [, pd, sqlPort] = /^ready: --pd (\S+) [^]*^connect: .* -P (\d+) /m.exec(text) ?? [];
      if (pd !== undefined) endpoint.resolve({ pd, sqlPort: Number(sqlPort) });
    });
  void playground.exited.then(({ code }) => endpoint.reject(new Error(`it ended with code ${code}:\n${text}`)));
  return endpoint.promise;
}

/** Saves the manual's example in a project, as JavaScript and as compiled TypeScript. Returns the files to run. */
async function writeExamples(to: string): Promise<readonly string[]> {
  const page = await readFile(join(checkoutFolder, "docs/install.md"), "utf8");
  const example = /```js\n([^]*?)```/.exec(page)?.[1]?.replace("127.0.0.1:2379", await regionStore()) ?? "";
  await writeFile(join(to, "hello.mjs"), example);
  await writeFile(join(to, "typed.mts"), `${example}// @ts-expect-error keys are bytes\nexport const wrong = () => snapshot.get(1);\n`);
  await run(join(checkoutFolder, "node_modules/.bin/tsc"), ["--strict", "--module", "nodenext", "typed.mts"], to);
  return ["hello.mjs", "typed.mjs"];
}

test("the archive runs a region store, which the documented program uses as JavaScript and as TypeScript", async () => {
  for (const file of await writeExamples(project)) expect(await run(process.execPath, [file], project)).toBe("hello\n");
});

test("the archive serves the dashboard", async () => {
  const page = `http://${(await regionStore()).replace("http://", "")}/dashboard`;
  expect(await (await fetch(page)).text()).toContain('data-part="regions"');
  expect(await (await fetch(`${page}/main.js`)).text()).toContain("Plan a recovery");
});

test("the archive makes certificates, and opens a dashboard through its proxy", async () => {
  expect(await run(...onHost("skein/skein", ["certs", "--dir", join(host, "certs"), "db1"]))).toContain("server-db1.crt");
  const proxy = world.processes.spawn(...onHost("skein/skein", ["dashboard", await regionStore()]));
  onTestFinished(() => proxy.kill("SIGKILL"));
  const [shown] = (await once(proxy.stdout as Readable, "data")) as [Buffer];
  const link = /http:\S+/.exec(String(shown))?.[0] ?? "";
  const { headers } = await fetch(link, { redirect: "manual" });
  const page = await fetch(new URL(headers.get("location") ?? "", link), { headers: { cookie: headers.get("set-cookie") ?? "" } });
  expect(await page.text()).toContain('data-part="regions"');
  proxy.kill("SIGINT");
  expect((await proxy.exited).code).toBe(0);
});

test("the archive runs the SQL quick start", async () => {
  const page = await readFile(join(host, "skein/docs/sql/quick-start.md"), "utf8");
  await using sql = await openSql({ host: "127.0.0.1", port: (await servers()).sqlPort, user: "root", password: "" }, { database: "test" });
  await sql.query(/```sql\n([^]*?)\n```/.exec(page)?.[1] ?? "");
  expect(await sql.query("SELECT SUM(balance) AS total FROM account")).toEqual([{ total: "120.00" }]);
});

test("pd-ctl --jq works from both archives and from npm", async () => {
  const query = ["-u", await regionStore(), "store", "--jq", ".stores | type"];
  for (const program of ["skein/bin/pd-ctl", "pd-ctl/pd-ctl"]) expect(await run(...onHost(program, query))).toBe('"array"\n');
  expect(await run("npx", ["--no", "--", "pd-ctl", ...query], project)).toBe('"array"\n');
});

test("npm installs the commands, and nothing that only a checkout needs", async () => {
  expect(await run("npx", ["--no", "--", "dmctl", "--help"], project)).toContain("Usage:");
  expect(await run("npx", ["--no", "--", "skein", "demo", "--help"], project)).toContain("npx skein demo [options]");
  expect(await run("npx", ["--no", "--", "tikv-server", "-V"], project)).toContain(builtFrom().commit);
  expect(await readdir(join(project, "node_modules"))).toEqual([".bin", ".package-lock.json", "skein"]);
  const installed = await readdir(join(project, "node_modules/skein"), { recursive: true });
  expect(installed.filter((file) => /(test|bench)(?!\.txt$|\/README\.md$|$)|src|(?<!\.d)\.m?ts$/.test(file))).toEqual([]);
});

test("tiup dm works from the archive and from npm", async () => {
  expect(await run(...onHost("skein/bin/tiup", ["dm", "template"]))).toContain("master_servers:");
  expect(await run("env", [`TIUP_HOME=${folder}/tiup`, "node_modules/.bin/tiup", "dm", "template"], project)).toContain("master_servers:");
});

test("without Node, a command says what it needs", async () => {
  const result = await world.processes.run("env", ["-i", `PATH=${path}`, join(project, "node_modules/.bin/dmctl"), "--help"]);
  expect(result).toMatchObject({ code: 1, stderr: expect.stringContaining("Node 26 or newer is required") });
});

test("setting up a checkout builds nothing", async () => {
  await run("npm", ["run", "prepare"], checkoutFolder);
  expect(await world.disk.stat(join(checkoutFolder, "lib"))).toBeNull();
});

test("the client handles splits, batches, scans and conflicts", async () => {
  const program = `import { kvErrors, openKvClient } from "skein";
      const client = openKvClient({ endpoints: ["${await regionStore()}"] });
      const keys = ["x1", "x2", "x3"].map((key) => Buffer.from(key));
      await client.split([keys[1]]);
      const loser = await client.begin();
      await client.transact(async (transaction) => keys.forEach((key) => transaction.put(key, key)));
      loser.put(keys[0], keys[1]);
      console.log(await loser.commit().catch((error) => kvErrors.writeConflict.is(error)));
      for await (const { value } of (await client.begin()).scan({ start: keys[0], end: keys[2] })) console.log(String(Buffer.from(value)));
      await client.raw().batchPut(keys.map((key) => ({ key, value: key })));
      console.log((await client.raw().batchGet(keys)).length);
      await client.close();`;
  await writeFile(join(project, "more.mjs"), program);
  expect(await run("env", ["FORCE_COLOR=0", process.execPath, "more.mjs"], project)).toBe("true\nx1\nx2\n3\n");
});

// This installs every development dependency and builds everything once more.
if (isLong)
  test("installed from a git URL, the commands and the documented program run", async () => {
    const [user, repository] = [join(folder, "user"), join(folder, "repository")];
    // A repository of the working tree, so that uncommitted changes are tested too.
    const snapshot = `git init -q "$1"; export GIT_DIR="$1/.git" GIT_WORK_TREE=.; git add -A
      git -c user.name=Test -c user.email=test@example.org -c commit.gpgsign=false commit -qm snapshot`;
    await run("sh", ["-ec", snapshot, "sh", repository], checkoutFolder);
    await world.disk.makeFolder(user);
    await writeFile(join(user, "package.json"), "{}");
    await run("npm", ["install", "--no-audit", "--prefer-offline", `git+file://${repository}`], user);

    expect(await run("npx", ["--no", "--", "dmctl", "-V"], user)).toMatch(/Git Commit Hash: [0-9a-f]{40}/);
    const demo = await run("npx", ["--no", "--", "skein", "demo", "--rows", "1000", "--seconds", "0"], user);
    expect(demo).toContain("EQUAL: every row of the source is in the target");
    for (const file of await writeExamples(user)) expect(await run(process.execPath, [file], user)).toBe("hello\n");
  });
