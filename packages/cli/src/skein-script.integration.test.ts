/** The real `./skein` on a fake machine, whose apt-get, curl, npm and Node only record what they are asked to do. */
import { copyFile, mkdir, mkdtemp, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { nodeWorld } from "@skein/base";
import { checkoutFolder } from "@skein/servers";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { helpFolder, helpText, versionText } from "./release.ts";

const { processes } = nodeWorld();
const commands = (await readdir(join(checkoutFolder, helpFolder)))
  .map((page) => page.replace(".txt", ""))
  .filter((name) => name !== "skein");

/** Empty files in $M switch their faults on. */
const fakes = {
  id: '[ -e "$M/no-root" ] && echo 1000 || echo 0',
  ldconfig: '[ -e "$M/lacks-libatomic" ] && [ ! -e "$M/path/libatomic1" ] || echo libatomic.so.1',
  dpkg: `case $1 in
    --fsys-tarfile) [ -e "$M/no-default" ] || tar -cC "$M" ./definitions.js ;;
    --configure) rm "$M/dpkg-interrupted" ;;
    -s) [ ! -e "$M/dpkg-interrupted" ] && echo "Status: install ok installed" ;;
  esac`,
  "apt-get": `[ "$1" = install ] || exit 0
  [ ! -e "$M/dpkg-interrupted" ] || { echo "E: dpkg was interrupted, you must manually run 'dpkg --configure -a'"; exit 100; }
  for name; do [ ! -e "$M/no-$name" ] || { echo "E: Unable to locate package $name"; exit 100; }; done
  for name; do
    case $name in
      install | -* | *=*) continue ;;
      ca-certificates) program=update-ca-certificates ;;
      mariadb-server-core) program=mariadbd; [ ! -p "$M/meeting" ] || : >"$M/meeting" ;;
      mariadb-client-core) program=mariadb ;; etcd-server) program=etcd ;; *) program=$name ;;
    esac
    echo "$name" >>"$M/installed"
    cp "$M/fakes/$program" "$M/path" || cp "$M/fakes/npm" "$M/path/$program"
  done
  [ ! -e "$M/kill-apt" ] || { mv "$M/kill-apt" "$M/dpkg-interrupted"; kill -TERM 0; }`,
  curl: `[ ! -e "$M/offline" ] || { echo "curl: (6) Could not resolve https://ann:secret@mirror.example/node"; exit 6; }
  while [ "$1" != -o ]; do shift; done
  echo "$4" >>"$M/urls"
  cp "$M/package.tgz" "$2"
  case $4 in */npm-*) echo own-npm ;; *) echo node ;; esac >>"$M/installed"
  [ ! -e "$M/kill-curl" ] || { rm "$M/kill-curl"; kill -TERM 0; }`,
  npm: `[ ! -e "$M/offline" ] || { echo "npm error EAI_AGAIN https://ann:secret@mirror.example/node"; exit 1; }
  while [ "$1" != pack ] && [ "$1" != install ]; do shift; done
  case $1 in
    pack) cp "$M/package.tgz" "$3/$(echo "$6" | tr @ -).tgz"; echo node ;;
    install) [ ! -p "$M/meeting" ] || cat "$M/meeting"; mkdir -p "$3/node_modules"; echo "$4" >"$M/dev"; echo libraries ;;
  esac >>"$M/installed"`,
  node: `case $1:$3 in
    --version:) echo v26.15.1 ;;
    -e:) [ -d node_modules ] ;;
    *:--check) [ ! -e "$M/bad-value" ] || exit 2 ;;
    *) shift 2; echo "ran $*" ;;
  esac`,
};

let machine = "";
let checkout = "";
beforeEach(async () => {
  machine = await mkdtemp(join(tmpdir(), "skein-script-test-"));
  checkout = join(machine, "ann's $code");
  for (const folder of [checkout, join(machine, "fakes"), join(machine, "path")]) await mkdir(folder);
  for (const [name, text] of Object.entries(fakes)) await writeFile(join(machine, "fakes", name), `#!/bin/sh\n${text}\n`, { mode: 0o755 });
  await writeFile(join(machine, "definitions.js"), "define('registry', {\n  default: 'https://default.example/',\n");
  const script = `cp -r --parents skein package.json bin ${helpFolder} packages/cli/setup bench/*.ts tests/house .ci "$2"
    cd "$1"; : >installed; cp fakes/id fakes/ldconfig fakes/dpkg fakes/apt-get path
    mkdir -p package/bin; cp fakes/node package/bin; cp fakes/npm package/bin/npm-cli.js; tar -czf package.tgz package
    sed -i "s/_sum=[0-9a-f]*$/_sum=$(sha512sum package.tgz | cut -c -128)/" "$2/bin/node.sh" "$2/packages/cli/setup/install.sh"
    for tool in cat chmod cp dirname env find flock grep gzip head ln mkdir mv readlink rm sed sha512sum tail tar tr uname; do
      ln -s "$(command -v $tool)" path
    done`;
  expect(await processes.run("sh", ["-ec", script, "sh", machine, checkout], { cwd: checkoutFolder })).toMatchObject({ code: 0 });
});
afterEach(async () => {
  await processes.run("chmod", ["-R", "u+w", machine]);
  await rm(machine, { recursive: true });
});

/** In a process group of its own, which the fakes signal as `timeout` would. */
function run(program: string, line: string, prefix: readonly string[] = []) {
  const env = [
    "env",
    "-i",
    `M=${machine}`,
    `PATH=${machine}/path`,
    `SKEIN_SBIN=${machine}/path`,
    `NPM_CONFIG_GLOBALCONFIG=${machine}/npmrc`,
  ];
  return processes.run("setsid", ["-w", ...prefix, ...env, join(checkout, program), ...line.split(" ").filter(Boolean)], { cwd: machine });
}
const skein = (line: string) => run("skein", line);
const given = (fault: string) => writeFile(join(machine, fault), "");
const installed = async () => (await readFile(join(machine, "installed"), "utf8")).split("\n").filter(Boolean);
const runtime = ["curl", "ca-certificates", "node", "own-npm", "libraries"];
const mariadb = ["mariadb-server-core", "mariadb-client-core"];

describe("without installing or writing anything", () => {
  afterEach(async () => {
    expect(await installed()).toEqual([]);
    expect(await readdir(checkout)).not.toContain(".cache");
  });

  test.each(commands)("%s shows its help, and rejects unknown options and words", async (command) => {
    expect((await skein("")).stdout).toContain(`\n  ${command} `);
    for (const line of [`help ${command}`, `${command} --help`])
      expect(await skein(line)).toMatchObject({ code: 0, stdout: helpText(command) });
    expect(await skein(`${command} --wet-run`)).toMatchObject({
      code: 2,
      stderr: `skein: unknown option: --wet-run\nTry: ./skein ${command} --help\n`,
    });
    // Any word may be a host, and `certs` takes any number of them.
    if (command === "certs") return;
    const line = `${command === "dashboard" ? "dashboard db1:2379" : command} extra-word`;
    expect(await skein(line)).toMatchObject({ code: 2, stderr: expect.stringContaining("extra-word") });
  });

  test.each([
    ["dmeo", "unknown command: dmeo"],
    ["dmctl list-member", "dmctl is a separate program; try: bin/dmctl --help"],
    ["playground --sql 9", "from 0 to 8, not 9"],
    ["help dmeo", "unknown command: dmeo"],
    ["demo --rows", "--rows needs a value"],
    ["demo --rows --keep", "--rows needs a value"],
    ["demo --rows=many", "--rows must be a whole number, not many"],
    ["demo --rows 10", "--rows must be a whole number from 1000 to 1000000000, not 10"],
    ["playground --stores=51", "from 1 to 50, not 51"],
    ["bench --runs 99999999999999999999 kv", "from 1 to 50"],
    ["setup --all=no", "--all takes no value"],
    ["playground --kill store-1", "./skein playground ctl kill"],
    ["bench copy lag", "unknown option: lag"],
    ["package *", "unknown package: *; choose from: disql dm-master"],
  ])("%s is rejected", async (line, message) => {
    expect(await skein(line)).toMatchObject({ code: 2, stdout: "", stderr: expect.stringContaining(message) });
  });

  test("the version is the one that an installation shows", async () => {
    expect(await skein("--version")).toMatchObject({ code: 0, stdout: expect.stringMatching(/^Release Version: v\d/) });
    expect((await processes.run(join(checkoutFolder, "skein"), ["-V"])).stdout).toBe(versionText());
  });

  test("a user without root gets one command for everything that is missing", async () => {
    await given("no-root");
    const start = `skein: not ready: packages are missing; run as root: apt-get update && apt-get install --no-install-recommends curl ca-certificates ${mariadb.join(" ")}`;
    expect(await skein("demo")).toMatchObject({ code: 1, stderr: `${start}\n` });
    const { code, stderr } = await skein("setup --all");
    expect([code, stderr.startsWith(start), stderr.split("\n").length]).toEqual([1, true, 2]);
    const packages = stderr.trim().split("recommends ")[1]?.split(" ");
    expect(packages).toEqual([...new Set(packages)]);
  });

  test("a program in bin/ points to the setup", async () => {
    expect(await run("bin/dmctl", "--help")).toMatchObject({ code: 1, stderr: expect.stringContaining("skein setup") });
  });
});

test.each([
  ["setup", []],
  ["package pd-server --out=x", []],
  ["bench", []],
  ["bench tso", []],
  ["bench --runs 1 kv", ["etcd-server"]],
  ["demo --rows 20_000 --keep", mariadb],
  ["playground", ["iproute2"]],
  ["playground --pd 3", ["etcd-server", "iproute2"]],
  ["playground ctl --kill store-1", []],
  ["explain -11901", []],
])("%s installs only what it needs", async (line, packages) => {
  expect(await skein(line)).toMatchObject({ code: 0, stdout: line === "setup" ? "" : `ran ${line}\n` });
  expect(await installed()).toEqual([...runtime, ...packages]);
});

test("CI installs the tools of the tests, and runs even if one is unavailable", async () => {
  await given("no-shellcheck");
  const { stdout, stderr } = await run(".ci/run", "");
  expect(stdout).toBe("ran test\n");
  expect(stderr).toMatch(/unpacking mysql-9[^]*unpacking mariadb-11[^]*continuing.* shellcheck/);
  expect(await installed()).toEqual(expect.arrayContaining([...runtime, ...mariadb, "etcd-server", "etcd-client", "vde-switch"]));
});

test("the library that Node needs is installed before it", async () => {
  await given("lacks-libatomic");
  expect((await skein("setup")).code).toBe(0);
  expect(await installed()).toEqual(runtime.toSpliced(2, 0, "libatomic1"));
});

test("only a package needs Skein's own Node if the system has one", async () => {
  await copyFile(join(machine, "fakes/node"), join(machine, "path/node"));
  await skein("setup");
  expect(await installed()).not.toContain("node");
  await skein("package pd-ctl");
  expect(await installed()).toContain("node");
});

test("the command checks its values before servers are installed", async () => {
  await given("bad-value");
  expect((await skein("demo --rows 5e1")).code).toBe(2);
  expect(await installed()).toEqual(runtime);
  const check = (rows: string) =>
    processes.run(process.execPath, [join(import.meta.dirname, "main.ts"), "--check", "demo", "--rows", rows]);
  expect(await Promise.all([check("5"), check("5000")])).toMatchObject([{ code: 2 }, { code: 0, stdout: "" }]);
});

test.each(["setup --all", "demo"])("%s is not ready while a package is missing", async (line) => {
  await given("no-mariadb-server-core");
  const { code, stdout, stderr } = await skein(line);
  expect([code, stdout]).toEqual([1, ""]);
  expect(stderr).toMatch(/skein: not ready: .* mariadb-server-core.*\n$/);
  expect(stderr).not.toContain("skein: ready");
});

test("an interrupted apt-get is finished by the next run, even though its programs exist", async () => {
  await skein("setup");
  await given("kill-apt");
  expect((await skein("demo")).stdout).toBe("");
  expect(await skein("demo")).toMatchObject({ code: 0, stdout: "ran demo\n", stderr: expect.stringContaining("dpkg --configure -a") });
  expect(await skein("demo")).toMatchObject({ code: 0, stderr: "" });
});

test("an interrupted download leaves nothing behind", async () => {
  await given("kill-curl");
  expect((await skein("setup")).code).not.toBe(0);
  expect(await readdir(join(checkout, ".cache"))).toEqual(["setup.log"]);
  expect((await skein("setup")).code).toBe(0);
});

test("Debian's packages and the libraries are installed at the same time", async () => {
  // apt-get and npm each block on this pipe until the other has opened it.
  await processes.run("mkfifo", [join(machine, "meeting")]);
  expect(await skein("demo")).toMatchObject({ code: 0, stdout: "ran demo\n" });
});

test.each([
  ["demo", "--omit=dev"],
  ["setup", "--include=dev"],
])("a first %s installs the libraries with %s", async (line, flag) => {
  await skein(line);
  expect(await readFile(join(machine, "dev"), "utf8")).toBe(`${flag}\n`);
});

test("without npm, downloads come from the registry that npm would use", async () => {
  await writeFile(join(machine, "npmrc"), "registry=https://global.example");
  await writeFile(join(checkout, ".npmrc"), 'registry = "https://mirror.example/js/" ; ours\r\n#registry=x\r\n@team:registry=y\r\n');
  await skein("setup");
  expect(await readFile(join(machine, "urls"), "utf8")).toMatch(/^(https:\/\/mirror\.example\/js\/([\w-]+)\/-\/\2-[\d.]+\.tgz\n){2}$/);
});

test("without a setting, that is the default of the distribution's npm", async () => {
  await skein("setup");
  expect(await readFile(join(machine, "urls"), "utf8")).toMatch(/^(https:\/\/default\.example\/n.*\n){2}$/);
});

test("if that default cannot be read, npm is installed", async () => {
  await given("no-default");
  expect((await skein("setup")).code).toBe(0);
  expect(await installed()).toEqual(["curl", "ca-certificates", "npm", "node", "libraries"]);
});

describe.each([
  ["curl", "", runtime],
  ["Debian's npm, for a registry that needs a login", "//mirror.example/:_authToken=secret", ["npm", "node", "libraries"]],
])("downloading with %s", (_name, npmrc, expected) => {
  beforeEach(() => writeFile(join(machine, "npmrc"), npmrc));

  test("installs nothing else", async () => {
    expect((await skein("setup")).code).toBe(0);
    expect(await installed()).toEqual(expected);
  });

  test("discards an archive with the wrong checksum", async () => {
    await writeFile(join(machine, "package.tgz"), "\0", { flag: "a" });
    expect(await skein("setup")).toMatchObject({ code: 1, stderr: expect.stringContaining("wrong checksum") });
    expect(await readdir(join(checkout, ".cache"))).toEqual(["setup.log"]);
  });

  test("reports a missing network without the mirror's password", async () => {
    await given("offline");
    const { code, stderr } = await skein("setup");
    expect(code).toBe(1);
    expect(stderr).toMatch(/not ready: cannot .* the npm registry.*check the network/);
    expect(stderr).not.toContain("secret");
  });
});

test("simultaneous runs install everything once", async () => {
  expect(await Promise.all([skein("demo"), skein("demo")])).toMatchObject([{ code: 0 }, { code: 0 }]);
  expect((await installed()).toSorted()).toEqual([...runtime, ...mariadb].toSorted());
});

test("env quotes the checkout's path", async () => {
  const { stdout } = await processes.run("sh", ["-c", `${(await skein("env")).stdout}command -v node`]);
  expect(stdout).toBe(`${checkout}/.cache/node-26.15.1/bin/node\n`);
});

describe("in a read-only checkout", () => {
  async function readOnly(line: string) {
    await processes.run("chmod", ["-R", "a+rX,a-w", machine]);
    return await run("skein", line, process.getuid?.() === 0 ? ["setpriv", "--reuid=65534", "--regid=65534", "--clear-groups"] : []);
  }

  test("a command runs if everything is installed", async () => {
    await skein("demo");
    expect(await readOnly("demo")).toMatchObject({ code: 0, stdout: "ran demo\n", stderr: "" });
  });

  test("otherwise one sentence says why it cannot", async () => {
    expect(await readOnly("demo")).toMatchObject({
      code: 1,
      stderr: expect.stringMatching(/^skein: not ready: .* is not writable; .*\n$/),
    });
  });
});
