/** The mirror's monitoring packages watch real servers, and Chromium shows the dashboards. */
import { mkdir, readdir, readFile, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { type Child, freePort, nodeWorld, parseYaml } from "@skein/base";
import { type DmCluster, planTopology, startCluster, startRegionCluster } from "@skein/cli";
import { testMirror } from "@skein/cli/testing";
import { dashboards, ruleFiles } from "@skein/dashboard";
import { createKvClient } from "@skein/kvclient";
import { endsWithUs, makePrivateFolder, startMariadb } from "@skein/servers";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { launchBrowser } from "../support/browser.ts";

const world = nodeWorld();
const running = new AsyncDisposableStack();
const patience = { timeout: 180_000, interval: 1_000 };
const login = { username: "ops", password: 'a#b;"c' };
const address = { prometheus: "", alertmanager: "", node_exporter: "", blackbox_exporter: "", grafana: "" };
let folder = "";
let migration: DmCluster;
let prometheus: Child;
let targets: Record<string, readonly string[]>;

/** JSON is valid YAML. */
async function write(name: string, content: unknown): Promise<string> {
  const path = join(folder, name);
  await mkdir(dirname(path), { recursive: true });
  await writeFile(path, typeof content === "string" ? content : JSON.stringify(content));
  return path;
}

async function mustRun(command: string, ...args: string[]): Promise<void> {
  const { code, stdout, stderr } = await world.processes.run(command, args, { cwd: folder });
  expect(code, stdout + stderr).toBe(0);
}

async function start(entry: string, ...flags: string[]): Promise<Child> {
  const { command, args } = await endsWithUs(world, { command: join(folder, entry), args: flags, basedir: null });
  const child = world.processes.spawn(command, args, { cwd: folder, outputFile: join(folder, `${entry}.log`) });
  running.defer(async () => {
    child.kill("SIGKILL");
    await child.exited;
  });
  return child;
}

const get = async (url: string) => (await fetch(`http://${url}`)).text();
const query = async (expr: string) =>
  (JSON.parse(await get(`${address.prometheus}/api/v1/query?query=${encodeURIComponent(expr)}`)) as { data: { result: unknown[] } }).data
    .result;

async function startServers(): Promise<void> {
  const [source, target] = [running.use(await startMariadb(world)), running.use(await startMariadb(world))];
  await source.sql("CREATE DATABASE shop; CREATE TABLE shop.t (id INT PRIMARY KEY); INSERT INTO shop.t VALUES (1)");
  const endpoint = ({ host, port, user, password }: typeof source) => ({ host, port, user, password });
  migration = running.use(await startCluster(world, await makePrivateFolder(world, "dm"), { workers: 1 }));
  await vi.waitUntil(async () => JSON.stringify(await migration.ask(["list-member"])).includes('"free"'), patience);
  await migration.dmctl(["operate-source", "create", await write("source.yaml", { "source-id": "mysql-1", from: endpoint(source) })]);
  const task = { name: "shop", "task-mode": "all", "target-database": endpoint(target), "mysql-instances": [{ "source-id": "mysql-1" }] };
  await migration.dmctl(["start-task", await write("task.yaml", task)]);

  const topology = planTopology({ pds: 1, stores: 1, labels: [] });
  const store = running.use(await startRegionCluster(world, await makePrivateFolder(world, "kv"), { topology, network: "loopback" }));
  await store.untilReady();
  await using client = createKvClient(world, { endpoints: store.pdEndpoints });
  await client.transact(async (transaction) => transaction.put(Buffer.from("k"), Buffer.from("v")));
  const sqlServer = await store.addSqlServer();
  await store.untilServing(sqlServer);
  await mustRun("mariadb", "--no-defaults", "-h127.0.0.1", `-P${sqlServer.address.split(":")[1]}`, "-uroot", "-e", "SELECT 1");
  targets = {
    dm_master: [migration.master.address],
    dm_worker: migration.workers.map((worker) => worker.address),
    pd: store.pdEndpoints,
    tikv: store.stores.map((each) => each.statusAddress),
    tidb: [sqlServer.statusAddress],
    "overwritten-nodes": [address.node_exporter],
  };
}

async function startMonitoring(): Promise<void> {
  const serve = async (name: keyof typeof address, config: object, ...flags: string[]) =>
    start(`${name}/${name}`, `--web.listen-address=${address[name]}`, `--config.file=${await write(`${name}.yml`, config)}`, ...flags);
  await start(
    "node_exporter/node_exporter",
    `--web.listen-address=${address.node_exporter}`,
    "--collector.disable-defaults",
    ...["cpu", "meminfo", "filesystem", "diskstats", "netdev"].map((name) => `--collector.${name}`),
  );
  await serve("blackbox_exporter", { modules: { tcp: { prober: "tcp" } } });
  await serve(
    "alertmanager",
    { route: { receiver: "none" }, receivers: [{ name: "none" }] },
    "--storage.path=alerts",
    "--cluster.listen-address=",
  );
  // The packaged rules, without their waiting times.
  for (const name of ruleFiles().keys())
    await write(`rules/${name}`, (await readFile(join(folder, "prometheus", name), "utf8")).replaceAll(/for: '.*'/g, "for: 0s"));
  const at = (...addresses: string[]) => ({ static_configs: [{ targets: addresses }] });
  const probe = {
    job_name: "port_probe",
    metrics_path: "/probe",
    params: { module: ["tcp"], target: targets.dm_worker },
    ...at(address.blackbox_exporter),
  };
  const scrape_configs = [...Object.entries(targets).map(([job_name, all]) => ({ job_name, ...at(...all) })), probe];
  const alerting = { alertmanagers: [at(address.alertmanager)] };
  prometheus = await serve(
    "prometheus",
    { global: { scrape_interval: "2s", evaluation_interval: "2s" }, rule_files: ["rules/*"], scrape_configs, alerting },
    "--storage.tsdb.path=series",
  );

  await write("conf/provisioning/datasources/a.yml", {
    datasources: [{ name: "a", type: "prometheus", url: `http://${address.prometheus}` }],
  });
  await write("conf/provisioning/dashboards/a.yml", { providers: [{ name: "a", options: { path: folder } }] });
  const server = `[server]\nhttp_addr = 127.0.0.1\nhttp_port = ${address.grafana.split(":")[1]}\n`;
  await write("conf/grafana.ini", `${server}[security]\nadmin_user = ${login.username}\nadmin_password = """${login.password}"""\n`);
  await start("bin/grafana-server", `--homepath=${folder}`, "--config=conf/grafana.ini");
  for (const each of Object.values(address)) await vi.waitFor(() => get(`${each}/api/health`), patience);
}

beforeAll(async () => {
  folder = await makePrivateFolder(world, "monitoring");
  const names = Object.keys(address) as (keyof typeof address)[];
  const mirror = (await testMirror(names)).folder;
  const files = await readdir(mirror);
  for (const name of names) {
    await mustRun("tar", "-xzf", join(mirror, files.find((file) => file.startsWith(`${name}-v`)) ?? name));
    address[name] = `127.0.0.1:${await freePort(world)}`;
  }
  await startServers();
  await startMonitoring();
});
afterAll(() => running.disposeAsync());

test("promtool accepts the rules", () =>
  mustRun("prometheus/promtool", "check", "rules", ...[...ruleFiles().keys()].map((name) => `prometheus/${name}`)));

test("panels and rules use only metrics and labels that the servers export", async () => {
  const rules = [...ruleFiles()].flatMap(([name, text]) =>
    (parseYaml(text, name) as { groups: { rules: { expr: string }[] }[] }).groups.flatMap((group) => group.rules),
  );
  const expressions = [...rules, ...dashboards.flatMap(({ panels }) => panels.flatMap((panel) => panel.targets))].map(({ expr }) => expr);
  // These have samples only after certain events or on certain machines, so only their declaration is checked.
  const occasional =
    /\w+_exit_with_error_count|dm_syncer_remaining_time|pd_schedule_operators|tikv_grpc_msg_fail_total|tidb_server_execute_error_total|node_(filesystem|disk|network)\w+/g;
  const declarations = (
    await Promise.all(
      Object.values(targets)
        .flat()
        .map((target) => get(`${target}/metrics`)),
    )
  ).join("");
  for (const expr of expressions) {
    const names = expr.match(occasional) ?? [];
    for (const name of names) expect(declarations.includes(`# TYPE ${name} `), name).toBe(true);
    const withoutThreshold = expr.replace(/ (==|<|>) [\d.]+$/, "");
    await expect.poll(async () => (await query(withoutThreshold)).length + names.length, { ...patience, message: expr }).toBeGreaterThan(0);
  }
});

test("a browser shows the panels, a paused task, a dead worker, and a dead Prometheus", async () => {
  await using browser = await launchBrowser();
  const page = await browser.newPage({ httpCredentials: login });
  page.setDefaultTimeout(patience.timeout);
  const errors: string[] = [];
  page.on("pageerror", (error) => errors.push(error.message));
  page.on("console", (message) => message.type() === "error" && errors.push(message.text()));
  const panel = (name: string) => page.getByRole("region", { name, exact: true });
  const latest = (name: string) => panel(name).locator(".u-value").last().textContent();

  await page.goto(`http://${address.grafana}/`);
  expect(await page.locator("h1").textContent()).toContain("not Grafana");
  await page.getByRole("combobox").selectOption("Last 5 minutes");
  for (const { title, panels } of dashboards.toReversed()) {
    await page.getByRole("link", { name: title }).click();
    await expect.poll(() => page.locator("h2").allTextContents(), patience).toEqual(panels.map((each) => each.title));
    await expect.poll(() => latest("Reachable"), patience).toBe("1");
  }
  await expect.poll(() => latest("Task state"), patience).toBe("2");
  expect(await panel("Task state").textContent()).toContain("shop mysql-1");

  await migration.dmctl(["pause-task", "shop"]);
  await page.getByText("DM_task_state: Task shop is paused on mysql-1").waitFor();
  await expect.poll(() => latest("Task state"), patience).toBe("3");
  await migration.workers[0]?.kill("SIGKILL");
  for (const alert of ["DM_worker_down", "Port_unreachable"])
    await expect.poll(() => get(`${address.alertmanager}/api/v2/alerts`), patience).toContain(alert);

  await page.setViewportSize({ width: 375, height: 700 });
  await expect.poll(() => page.evaluate("document.documentElement.scrollWidth"), patience).toBe(375);
  expect(errors).toEqual([]);

  prometheus.kill("SIGKILL");
  await page.getByRole("complementary").getByText("no usable answer from Prometheus").waitFor();
  await expect.poll(() => page.locator("canvas").count(), patience).toBe(0);
});
