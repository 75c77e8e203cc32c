/** The commands that work on the control machine alone. */
import { execFileSync } from "node:child_process";
import { X509Certificate } from "node:crypto";
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { PassThrough } from "node:stream";
import { text } from "node:stream/consumers";
import { nodeWorld } from "@skein/base";
import { afterEach, beforeEach, expect, test } from "vitest";
import { cleanStage } from "../plan/clean.ts";
import type { ShellStep } from "../plan/plan.ts";
import { parseMeta } from "../topology/meta.ts";
import { openAuthority } from "./certificates.ts";
import { runOperator } from "./run-operator.ts";

const world = nodeWorld();
const stored =
  "tidb_version: v8.5.0\ntopology:\n  server_configs: {pd: {log.level: info}}\n  pd_servers: [{host: 127.0.0.1}, {host: 127.0.0.2}]\n";
let home = "";
let folder = "";

beforeEach(() => {
  home = mkdtempSync(join(tmpdir(), "skein-config-"));
  folder = join(home, "storage/cluster/clusters/prod");
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, "meta.yaml"), stored);
});
afterEach(() => rmSync(home, { recursive: true }));

const metaText = () => readFileSync(join(folder, "meta.yaml"), "utf8");

async function tiup(line: string, input = "", editor = "") {
  const screen = new PassThrough();
  const streams = { stdin: new PassThrough().end(input), stdout: screen, stderr: screen };
  const env = { TIUP_HOME: home, EDITOR: editor };
  const code = await runOperator("cluster", line.split(" "), { world, env, ...streams, signal: new AbortController().signal });
  return { code, output: await text(screen.end()) };
}

const outcome = (code: number, part: string) => ({ code, output: expect.stringContaining(part) });

test("edit-config shows the change and saves it only when confirmed", async () => {
  const editor = "sed -i s/info/warn/";
  expect(await tiup("edit-config prod", "", "true")).toEqual(outcome(0, "Nothing changed"));
  expect(await tiup("edit-config prod", "", "false")).toEqual(outcome(1, "code=80109"));
  expect(await tiup("edit-config prod", "n\n", editor)).toEqual(outcome(1, "-        log.level: info\n+        log.level: warn"));
  expect(await tiup("edit-config prod --dry-run", "", editor)).toEqual(outcome(0, "log.level: warn"));
  expect([metaText(), readdirSync(folder)]).toEqual([stored, ["meta.yaml"]]);
  expect(await tiup("edit-config prod", "y\n", editor)).toEqual(outcome(0, "tiup cluster reload prod"));
  expect(JSON.parse((await tiup("show-config prod --format json")).output).server_configs).toEqual({ pd: { "log.level": "warn" } });
});

test("after a mistake the editor reopens with the user's text", async () => {
  expect(await tiup("edit-config prod", "y\n".repeat(9), "sed -i s/2380/2390/")).toEqual(
    outcome(1, "peer_port: changed from 2380 to 2390"),
  );
  const twoRounds = "sed -i -e 's/2390/2380/;t' -e s/2380/2390/ -e s/info/info+/";
  expect(await tiup("edit-config prod", "\ny\n", twoRounds)).toEqual(outcome(0, "continue editing?"));
  expect(metaText()).toContain("log.level: info++");
});

test("the output of show-config can be given to edit-config", async () => {
  writeFileSync(`${home}/new.yaml`, (await tiup("show-config prod")).output.replace("info", "error"));
  expect(await tiup(`edit-config prod -y --topology-file ${home}/new.yaml`)).toEqual(outcome(0, "Applied"));
  expect(metaText()).toContain("log.level: error");
});

test("a backup is private and replaces damaged metadata; a damaged backup replaces nothing", async () => {
  const file = join(home, "a:b.tar.gz");
  writeFileSync(join(folder, "key"), "secret", { mode: 0o600 });
  expect(await tiup(`meta backup prod --file ${file}`)).toEqual(outcome(0, file));
  writeFileSync(`${file}.cut`, readFileSync(file).subarray(0, 60));
  writeFileSync(join(folder, "meta.yaml"), "[");
  expect(await tiup(`meta restore prod ${file}.cut -y`)).toEqual(outcome(1, "code=80110"));
  expect((await tiup(`meta restore prod ${file}`, "y\n")).code).toBe(1);
  expect(metaText()).toBe("[");
  const { output } = await tiup(`meta restore prod ${file}`, "Yes, I know my cluster meta will be be overridden.\n");
  expect([metaText(), readFileSync(`${/kept in (.*)\./.exec(output)?.[1]}/meta.yaml`, "utf8")]).toEqual([stored, "["]);
  expect([file, join(folder, "key")].map((path) => statSync(path).mode & 0o777)).toEqual([0o600, 0o600]);
});

test.each([
  ["template --full --local", "cannot be combined"],
  ["template --arch sparc", "global.arch"],
  ["rename prod prod -y", "code=80111"],
  ["rename prod ../x -y", "code=80105"],
  ["clean prod --dry-run", "say what to delete"],
  ["clean prod --all --ignore-node typo", "typo"],
  ["clean prod --all --ignore-role=", "--ignore-role is empty"],
  ["tls prod disable --pause --clean-certificate", "still needs the certificates"],
  ["tls prod disable --reload-certificate", "cannot be used with disable"],
])("refuses %s", async (line, part) => {
  expect(await tiup(line)).toEqual(outcome(1, part));
});

test("template takes hosts and global values from flags", async () => {
  const template = JSON.parse((await tiup("template --pd-servers a,b --ssh-port 2222 --format json")).output);
  expect(template).toMatchObject({ global: { ssh_port: 2222 }, pd_servers: [{ host: "a" }, { host: "b" }] });
});

test("cleaning spares programs, other directories and foreign logs", () => {
  const dir = join(home, "a [b]");
  const pd_servers = [{ host: "a", deploy_dir: dir, data_dir: dir }];
  const written = {
    global: { deploy_dir: dir, systemd_mode: "user" },
    pd_servers,
    tikv_servers: [{ host: "a", deploy_dir: `${dir}/[x]` }],
  };
  const { topology } = parseMeta("cluster", JSON.stringify({ tidb_version: "v1", topology: written }), "");
  const kept = ["bin/pd-server", "log/other.log", "[x]/data/db", "[x]/log/tikv.log"];
  const all = [...kept, "member/wal", ".hidden", "log/pd.log", "log/pd_stderr.log"];
  for (const path of all) {
    mkdirSync(dirname(join(dir, path)), { recursive: true });
    writeFileSync(join(dir, path), "");
  }
  const { jobs } = cleanStage(topology, { data: true, logs: true, auditLogs: false, isIgnored: ({ role }) => role === "tikv" });
  for (const step of jobs.flatMap(({ steps }) => steps)) execFileSync("bash", ["-ec", (step as ShellStep).script]);
  expect(all.filter((path) => existsSync(join(dir, path)))).toEqual(kept);
});

test("certificates are reused until their hosts change, and a damaged authority is never replaced", async () => {
  const authority = await openAuthority(world, folder);
  const subject = { commonName: "pd", hosts: ["db_1.example", "127.0.0.1", "fd00::1"] };
  const first = await authority.provide("pd", subject);
  expect(new X509Certificate(first.cert).checkIssued(new X509Certificate(authority.cert))).toBe(true);
  const trial = await openAuthority(world, folder, { isDryRun: true });
  expect(new X509Certificate((await trial.provide("pd", { ...subject, hosts: ["moved"] })).cert).subjectAltName).toBe(
    "DNS:localhost, IP Address:127.0.0.1, DNS:moved",
  );
  expect(await authority.provide("pd", subject)).toEqual(first);
  rmSync(join(folder, "ca.pem"));
  await expect(openAuthority(world, folder)).rejects.toThrow("code=80107");
});
