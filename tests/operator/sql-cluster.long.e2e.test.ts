/** Routine work on a monitored cluster with SQL servers. Each test continues from the previous one. */
import { mkdir, readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { a, b, type ControlMachine, on, patiently, startControlMachine } from "./control-machine.ts";

let control: ControlMachine;
let password = "";
const layout = { pd_servers: on(a), tikv_servers: on(a), tidb_servers: on(a), monitoring_servers: on(a), grafana_servers: on(a) };
beforeAll(async () => {
  control = await startControlMachine(2);
  await control.write("topology.yaml", layout);
});
afterAll(() => control?.[Symbol.asyncDispose]());

const cluster = (line: string) => control.tiup(`cluster --wait-timeout=300 -y ${line}`);
const inDeploy = (script: string) => control.hosts.on(a, `cd ~tidb/deploy; ${script}`);
const local = (name: string) => join(control.hosts.folder, name);
const viaJumpHost = () => `--ssh-proxy-host ${b} --ssh-proxy-identity-file ${control.hosts.keyFile}`;
const prometheusConfig = () => inDeploy("cat prometheus-9090/conf/prometheus.yml");

async function run(program: string, ...args: string[]): Promise<string> {
  const { stdout, stderr } = await control.hosts.world.processes.run(program, args);
  return (stdout + stderr).trim();
}
const sql = (host: string, text: string) =>
  run("mariadb", "--no-defaults", `-h${host}`, "-P4000", "-uroot", `--password=${password}`, "-Ne", text, "test");
function registered(role: string): Promise<string> {
  const [ca, cert, key] = control.certificatesOf("cluster", "db");
  const access = [`--endpoints=https://${a}:2379`, `--cacert=${ca}`, `--cert=${cert}`, `--key=${key}`];
  return run("env", "no_proxy=*", "NO_PROXY=*", "etcdctl", ...access, "get", "--print-value-only", `/topology/${role}`);
}
const passwordIn = (output: string) => /The new password is: '(\w{20})'/.exec(output)?.[1] ?? "not printed";

test("check uses the SSH agent when there is no key file", async () => {
  const agent = control.hosts.world.processes.spawn("ssh-agent", ["-D", "-a", local("agent")]);
  onTestFinished(() => agent.kill("SIGTERM"));
  await expect.poll(() => run("env", `SSH_AUTH_SOCK=${local("agent")}`, "ssh-add", control.hosts.keyFile), patiently).toContain("added");
  const report = await control.tiup("cluster check topology.yaml", { env: { HOME: control.hosts.folder, SSH_AUTH_SOCK: local("agent") } });
  for (const name of ["cpu-cores", "memory", "os-version", "selinux", "service", "thp", "limits", "network"])
    expect(report).toContain(` ${name} `);
});

test("servers that Skein lacks are refused before a host is touched", async () => {
  const deploy = async (more: object) =>
    cluster(`deploy other ${control.oldVersion} ${await control.write("other.yaml", { ...layout, ...more })}`);
  for (const role of ["tiflash", "tiproxy", "pump"]) await expect(deploy({ [`${role}_servers`]: on(a) })).rejects.toThrow(role);
  await expect(deploy({ kvcdc_servers: on(a, a) })).rejects.toThrow("8600 conflicts");
  expect(await control.hosts.on(a, "id tidb || true")).toBe("");
});

test("--skip-create-user needs the user, and can repeat a deploy whose metadata was lost", async () => {
  const line = `deploy db ${control.oldVersion} topology.yaml -i ${control.hosts.keyFile}`;
  await expect(cluster(`${line} --skip-create-user`)).rejects.toThrow("tidb does not exist");
  expect(await cluster(line)).toContain("tiup cluster start db");
  await rm(join(control.home, "storage/cluster/clusters/db/meta.yaml"));
  await cluster(`${line} --skip-create-user`);
});

test("an offline patch can be repeated, and its entry must be a program", async () => {
  const patch = await control.patchOf("tidb-server", await inDeploy("cat tidb-4000/bin/tidb-server"));
  const line = `patch db ${patch} -R tidb --offline --overwrite`;
  await cluster(line);
  await cluster(line);
  expect(await cluster("display db")).toContain("tidb (patched)");
  for (const make of ["touch", "mkdir"]) {
    await run("sh", "-c", `cd "$0"; rm -f tidb-server; ${make} tidb-server; tar -czf "$1" tidb-server`, local(""), patch);
    await expect(cluster(line)).rejects.toThrow("not an executable file");
  }
});

test("monitoring starts without the placement driver, with a warning", async () => {
  expect(await control.attempt("cluster start db -R prometheus,grafana")).toMatchObject({
    code: 0,
    output: expect.stringContaining(`Warning: no response from ${a}:2379`),
  });
});

test("the first start gives root a password, later ones only with --init, and it is stored nowhere", async () => {
  const started = await cluster(`start db ${viaJumpHost()}`);
  expect(started).not.toContain("Error");
  expect(await sql(a, "SELECT 1")).toContain("ERROR 1045");
  password = passwordIn(started);
  await expect(cluster("start db --init")).rejects.toThrow("code=80324");
  expect(await sql(a, "ALTER USER root IDENTIFIED BY ''")).toBe("");
  expect(await cluster("start db")).not.toContain("password");
  password = passwordIn(await cluster("start db --init --ssh system"));
  expect(await sql(a, "CREATE TABLE t (id INT PRIMARY KEY, word TEXT); INSERT INTO t VALUES (1, 'a'), (2, 'A'), (3, 'b')")).toBe("");
  expect(await run("grep", "-rIl", password, control.home)).toBe("");
  expect(await inDeploy(`grep -rl ${password} */log || true`)).toBe("");
});

test("the packaged store runs scans in its thread, with the collation tables", async () => {
  const copies = Array.from({ length: 9 }, (_, index) => `t t${index}`).join();
  const table = "CREATE TABLE words (id INT AUTO_INCREMENT PRIMARY KEY, word TEXT COLLATE utf8mb4_0900_ai_ci)";
  expect(await sql(a, `${table}; INSERT INTO words (word) SELECT t0.word FROM ${copies}`)).toBe("");
  expect(await sql(a, "SET NAMES utf8mb4; SELECT COUNT(*) FROM words WHERE word = 'á'")).toBe(String(2 * 3 ** 8));
  expect(await run("curl", "-s", "--noproxy", "*", `http://${a}:20180/metrics`)).toMatch(/_count\{type="coprocessor"\} [1-9]/i);
  expect(await inDeploy("cat tikv-20160/log/*")).not.toContain("scan thread");
});

test("the SQL server is displayed and monitored, and the monitors are registered", async () => {
  const shown = await cluster("display db --status-timeout 60");
  expect(shown).toMatch(/Cluster type: +tidb.*Cluster name.*Cluster version.*Grafana URL.*4000\/10080 +\S+ +Up .*Total nodes: 5/s);
  expect([shown.includes("Since"), (await cluster("display db --uptime")).includes("Since")]).toEqual([false, true]);
  const prometheus = (path: string) => run("curl", "-s", "--noproxy", "*", `http://${a}:9090/api/v1/${path}`);
  expect(await prometheus("rules")).toContain("TiDB_server_down");
  await expect.poll(() => prometheus("query?query=tidb_server_connections"), patiently).toContain(`${a}:10080`);
  expect(await inDeploy("ls grafana-3000/dashboards")).toContain("tidb.json");
  expect(JSON.parse(await registered("grafana"))).toEqual({ ip: a, port: 3000, deploy_path: expect.stringMatching(/grafana-3000$/) });
  await cluster(`scale-in db -N ${a}:3000`);
  expect([await registered("grafana"), await registered("prometheus")]).toEqual(["", expect.stringContaining("9090")]);
});

test("push, pull, replay, rename, disable and enable", async () => {
  await cluster(`push db ${await control.write("note", "hello")} '{{ .DeployDir }}/note' -R tidb`);
  await cluster("pull db '{{ .DeployDir }}/note' returned -R tidb");
  expect(await readFile(local("returned"), "utf8")).toBe("hello");
  await cluster("exec db --command 'rm deploy/tidb-4000/note'");
  await expect(cluster(`replay ${/^(\S+) .* exec db/m.exec(await cluster("audit"))?.[1]}`)).rejects.toThrow("No such file");
  await cluster("rename db other");
  await cluster("rename other db");
  for (const [line, states] of Object.entries({
    "disable db": "disabled disabled",
    "enable db -R tidb": "disabled enabled",
    "enable db": "enabled enabled",
  })) {
    await cluster(line);
    expect(await inDeploy("echo -n $(systemctl is-enabled pd-2379 tidb-4000)")).toBe(states);
  }
});

test("a host joins with its exporters, leaves without a trace, and can return", async () => {
  const scaleOut = async (more: object) => cluster(`scale-out db ${await control.write("scale.yaml", more)} -i ${control.hosts.keyFile}`);
  const mentions = async () => [
    (await prometheusConfig()).includes(`${b}:10080`),
    (await inDeploy("cat tidb-4000/scripts/*")).includes(`${b}:2379`),
  ];
  await scaleOut({ pd_servers: on(b), tidb_servers: on(b) });
  expect(await mentions()).toEqual([true, true]);
  expect(await sql(b, "SELECT SUM(id) FROM t")).toBe("6");
  await cluster(`scale-in db -N ${b}:2379,${b}:4000`);
  expect(await mentions()).toEqual([false, false]);
  expect(await control.hosts.on(b, "pgrep 'node_exp|blackbox' || true; cat ~tidb/.ssh/authorized_keys")).toBe("");
  await scaleOut({ tidb_servers: [{ host: b, listen_host: b }] });
  expect(await control.hosts.on(b, "systemctl is-enabled tidb-4000; systemctl is-active node_exporter-9100")).toBe("enabled\nactive\n");
});

test("the data survives an upgrade, a new configuration and the switch of TLS", { timeout: 1_200_000 }, async () => {
  await cluster(`--ssh=system upgrade db ${control.newVersion} --transfer-timeout 60`);
  await mkdir(local("rules"));
  await control.write("rules/tidb.rules.yml", { groups: [] });
  const stored = JSON.parse(await cluster("show-config db --format json")) as typeof layout;
  const monitoring_servers = [{ ...stored.monitoring_servers[0], rule_dir: local("rules") }];
  await control.write("edited.yaml", { ...stored, monitoring_servers, server_configs: { tidb: { "log.level": "warn" } } });
  await cluster("edit-config db --topology-file edited.yaml");
  await cluster("reload db -R tidb,prometheus");
  expect(await inDeploy("cat tidb-4000/conf/tidb.toml")).toContain('level = "warn"');
  expect((await prometheusConfig()).match(/\S+\.rules\.yml/g)).toEqual(["tidb.rules.yml"]);
  expect(await control.attempt("cluster tls db disable -y")).toMatchObject({ code: 0, output: expect.not.stringContaining("Warning") });
  expect(await cluster(`start db ${viaJumpHost()}`)).toMatch(/Register monitoring\n.* Done/);
  expect(await sql(b, "SELECT SUM(id) FROM t")).toBe("6");
});

test("clean deletes the data and the logs, except those of an ignored instance", async () => {
  await cluster(`clean db --data --all --ignore-node ${a}:9090`);
  expect(await inDeploy("find */log -type f")).toBe("prometheus-9090/log/prometheus.log\n");
  await cluster("start db -R pd,tikv");
  // This server does not listen on loopback, so root gets its password over the socket.
  password = passwordIn(await cluster(`start db -N ${b}:4000`));
  expect(await sql(b, "SELECT * FROM t")).toContain("ERROR 1146");
  await cluster("destroy db");
});
