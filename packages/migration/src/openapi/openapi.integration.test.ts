/** The OpenAPI, the gateway and dmctl against a real master and worker over HTTP; the worker's units only wait. */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { freePort, nodeWorld } from "@skein/base";
import { type DatabaseServer, startMariadb } from "@skein/servers";
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from "vitest";
import type { SubtaskConfig } from "../config/subtask-config.ts";
import { runDmctl } from "../control/dmctl.ts";
import { masterParts } from "../master/parts.ts";
import type { MasterParts } from "../master/service-context.ts";
import { passedChecks, startTestMaster } from "../testing/master.ts";
import type { Unit } from "../unit.ts";
import { startWorker } from "../worker/dm-worker.ts";
import { workerReaders } from "../worker/readers.ts";

const world = nodeWorld();
const cleanups: (() => Promise<void>)[] = [];
let database: DatabaseServer;
let base: string;
let address: string;
const opened: SubtaskConfig[] = [];
let runsPrechecks = false;
let onStartStep = async () => {};
let closeWorker: () => Promise<void>;

beforeAll(async () => {
  database = await startMariadb(world);
  const folder = await mkdtemp(join(tmpdir(), "skein-openapi-"));
  cleanups.push(() => rm(folder, { recursive: true, force: true }));
  const port = await freePort(world);
  address = `127.0.0.1:${port}`;
  base = `http://${address}`;
  const checkTask: MasterParts["checkTask"] = async (...given) => {
    await onStartStep();
    return runsPrechecks ? await masterParts(world).checkTask(...given) : passedChecks;
  };
  const removeMeta: MasterParts["removeMeta"] = () => onStartStep();
  const flags = ["-openapi", "-max-sources-per-worker=2"];
  const master = await startTestMaster(world, { name: "m1", folder, address, flags, parts: { checkTask, removeMeta } });
  cleanups.push(() => master.close());
  const workerPort = await freePort(world);
  const worker = await startWorker(
    world,
    {
      name: "w1",
      host: "127.0.0.1",
      port: workerPort,
      advertiseAddr: `127.0.0.1:${workerPort}`,
      join: [address],
      keepaliveTtlSeconds: 60,
      configToml: "",
      versionText: "v\n",
    },
    {
      ...workerReaders,
      firstStep: async () => 0,
      openUnit: async (_, { config }) => {
        opened.push(config);
        return waitingUnit();
      },
    },
  );
  let closing: Promise<void> | undefined;
  closeWorker = () => (closing ??= worker.close());
  cleanups.push(closeWorker);
  // A worker is listed as offline between registering and its first keepalive.
  while (!(await api("GET", "/cluster/workers")).text.includes('"free"')) await world.clock.sleep(50);
}, 120_000);

afterAll(async () => {
  for (const cleanup of cleanups.toReversed()) await cleanup();
  await database[Symbol.asyncDispose]();
}, 60_000);

function waitingUnit(): Unit {
  const done = Promise.withResolvers<void>();
  return {
    kind: "Load",
    run: async (signal) => {
      signal.addEventListener("abort", () => done.reject(signal.reason), { once: true });
      await done.promise;
    },
    stop: async () => done.resolve(),
    status: () => ({
      kind: "Load",
      load: {
        rowsPerSecond: 5,
        bytesPerSecond: 0,
        etaSeconds: 7,
        blocker: { what: "lock wait in the target", nextStep: "look at SHOW PROCESSLIST" },
        finishedBytes: 1,
        totalBytes: 2,
        finishedRows: 1,
        totalRows: 2,
        metaBinlog: "(bin.000001, 4)",
        metaBinlogGtid: "",
        movable: true,
        tables: [],
      },
    }),
    [Symbol.asyncDispose]: async () => {},
  };
}

async function api(method: string, path: string, body?: unknown) {
  const response = await fetch(`${base}/api/v1${path}`, { method, ...(body === undefined ? {} : { body: JSON.stringify(body) }) });
  const text = await response.text();
  return { status: response.status, text, body: text === "" ? undefined : (JSON.parse(text) as Record<string, unknown>) };
}

async function dmctl(...argv: string[]) {
  let stdout = "";
  let stderr = "";
  const code = await runDmctl(world, {
    argv: ["--master-addr", address, ...argv],
    signal: new AbortController().signal,
    versionText: "v\n",
    io: { stdout: (text) => (stdout += text), stderr: (text) => (stderr += text), env: {}, lines: async function* () {} },
  });
  return { code, stdout, stderr };
}

const source = () => ({
  source_name: "oa-1",
  host: "127.0.0.1",
  port: database.port,
  user: database.user,
  password: database.password,
  enable_gtid: false,
  enable: true,
});
const task = () => ({
  name: "oat",
  task_mode: "all",
  enhance_online_schema_change: true,
  on_duplicate: "replace",
  target_config: { host: "127.0.0.1", port: database.port, user: database.user, password: database.password },
  table_migrate_rule: [{ source: { source_name: "oa-1", schema: "oadb", table: "*" }, target: { schema: "oadb2", table: "" } }],
  source_config: { source_conf: [{ source_name: "oa-1" }] },
});

describe("a master's HTTP", () => {
  test("answers its status paths", async () => {
    const get = async (path: string) => {
      const response = await fetch(`${base}${path}`);
      return [response.status, await response.text()];
    };
    expect(await get("/status")).toEqual([200, "v\n"]);
    expect(await get("/health")).toEqual([200, '{"health":"true","reason":""}']);
    expect((await get("/metrics"))[1]).toContain("dm_master_");
    expect(await get("/nope")).toEqual([404, "404 page not found\n"]);
    expect(await get("//")).toEqual([400, "400 bad request\n"]); // passes HTTP's grammar, is not a URL, and must not end the process
    expect((await get("/api/v1/docs"))[0]).toBe(200);
    const document = JSON.parse((await get("/api/v1/dm.json"))[1] as string) as { paths: object };
    expect(Object.keys(document.paths)).toContain("/api/v1/tasks/{task-name}/start");
  });

  test("refuses what does not fit, in the documented forms", async () => {
    expect((await api("GET", "/nope")).text).toBe('{"error":"no matching operation was found"}');
    expect((await api("POST", "/cluster/masters", {})).text).toBe('{"error":"method not allowed"}');
    expect(await api("POST", "/sources", { source: { source_name: "x" } })).toMatchObject({
      status: 400,
      body: {
        error:
          'error in openapi3filter.RequestError: request body has an error: doesn\'t match the schema: Error at "/source/enable": property "enable" is missing',
      },
    });
    expect(await api("GET", "/sources/nope")).toMatchObject({ status: 404, text: "" });
    expect((await api("GET", "/tasks/nope")).body).toMatchObject({ error_code: 46018 });
    expect((await api("DELETE", "/cluster/workers/w1")).body).toMatchObject({ error_code: 46005 });
    expect((await api("DELETE", "/cluster/workers/nope")).body).toMatchObject({ error_code: 46004 });
    expect((await api("POST", "/sources", { source: { ...source(), password: "wrong" } })).body).toMatchObject({ error_code: 10001 });
  });

  test("keeps the cluster's topology", async () => {
    const topology = { master_topology_list: [{ host: "127.0.0.1", name: "m1", port: 1 }] };
    expect((await api("PUT", "/cluster/info", topology)).body).toMatchObject({ topology });
    const info = await api("GET", "/cluster/info");
    expect(info.body).toMatchObject({ topology });
    const [, id = ""] = /"cluster_id": (\d+)/.exec(info.text) ?? [];
    expect(BigInt(id) >> 32n).toBeGreaterThan(1_700_000_000n);
    expect((await api("GET", "/cluster/info")).text).toContain(id);
    expect((await api("GET", "/cluster/masters")).body).toMatchObject({ total: 1, data: [{ name: "m1", alive: true, leader: true }] });
  });

  test("makes a source and a task, runs it, stops it and removes it", async () => {
    expect(await api("POST", "/sources", { source: source() })).toMatchObject({ status: 201, body: { source_name: "oa-1" } });
    expect((await api("POST", "/sources", { source: source() })).body).toMatchObject({ error_code: 46007 });
    expect((await api("GET", "/sources/oa-1?with_status=true")).body).toMatchObject({
      password: "******",
      flavor: "mariadb",
      status_list: [{ source_name: "oa-1", worker_name: "w1" }],
    });
    expect((await api("GET", "/sources/oa-1/schemas")).body).toContain("mysql");
    expect((await api("GET", "/sources/oa-1/schemas/nope")).body).toMatchObject({ error_code: 0 });
    expect((await api("POST", "/sources/oa-1/relay/enable", { worker_name_list: ["none"] })).body).toMatchObject({ error_code: 46004 });
    expect((await api("POST", "/sources/nope/enable")).body).toMatchObject({ error_code: 46008 });
    expect((await api("PUT", "/sources/oa-1", { source: { ...source(), password: null, purge: { interval: 1800 } } })).status).toBe(200);
    expect((await api("GET", "/sources/oa-1")).body).toMatchObject({ purge: { interval: 1800 } });

    expect(await api("POST", "/tasks", { task: task() })).toMatchObject({ status: 201, body: { check_result: "pre-check is passed. " } });
    expect((await api("POST", "/tasks", { task: task() })).body).toMatchObject({ error_code: 46014 });
    expect((await api("GET", "/tasks/oat/status")).body).toMatchObject({
      total: 1,
      data: [{ name: "oat", source_name: "oa-1", worker_name: "w1" }],
    });
    expect((await api("GET", "/tasks")).body).toMatchObject({
      data: [{ name: "oat", target_config: { password: "******" }, table_migrate_rule: [{ target: { schema: "oadb2" } }] }],
    });
    expect((await api("GET", "/tasks/oat/sources/oa-1/migrate_targets")).body).toEqual({ data: [], total: 0 });

    const badDuration = { safe_mode_time_duration: "long" };
    expect((await api("POST", "/tasks/oat/start", badDuration)).body).toMatchObject({ error_msg: expect.stringContaining("`long`") });
    expect((await api("POST", "/tasks/oat/start", { safe_mode_time_duration: "30s" })).status).toBe(200);

    // A disabled source lets no task run; what ran continues when it is enabled.
    const stage = async () => ((await api("GET", "/tasks/oat/status")).body as { data: { stage: string }[] }).data[0]?.stage;
    expect(await stage()).toBe("Running");
    expect((await api("POST", "/sources/oa-1/disable")).status).toBe(200);
    expect(await stage()).toBe("Paused");
    expect((await api("GET", "/sources/oa-1")).body).toMatchObject({ enable: false });
    expect((await api("POST", "/tasks/oat/start", {})).body).toMatchObject({
      error_code: 38058,
      error_msg: expect.stringContaining(
        "[code=38058:class=dm-master:scope=internal:level=high], Message: cannot start task oat: source: oa-1 is not enabled",
      ),
    });
    expect((await api("POST", "/sources/oa-1/enable")).status).toBe(200);
    expect(await stage()).toBe("Running");
    expect((await api("GET", "/tasks/oat/status")).body).toMatchObject({ data: [{ stage: "Running" }] });
    expect((await api("GET", "/tasks?stage=Running")).body).toMatchObject({ total: 1 });
    expect((await api("GET", "/tasks?stage=Paused")).body).toMatchObject({ total: 0 });
    expect((await api("DELETE", "/sources/oa-1")).body).toMatchObject({ error_code: 46010 });
    expect((await api("PUT", "/tasks/oat", { task: task() })).body).toMatchObject({ error_code: 46035 });
    expect((await api("DELETE", "/tasks/oat")).body).toMatchObject({ error_code: 49001 });

    const why = await dmctl("query-status", "oat", "--why");
    expect(why.stdout).toContain("task oat: Running, Load");
    expect(why.stdout).toContain("blocked: lock wait in the target\n    next: look at SHOW PROCESSLIST\n");
    expect((await dmctl("query-status")).stdout).toContain('"taskStatus": "Running"');

    expect((await api("POST", "/tasks/oat/stop", {})).status).toBe(200);
    expect((await api("GET", "/tasks/oat/status")).body).toMatchObject({ data: [{ stage: "Paused" }] });
    expect((await api("DELETE", "/tasks/oat")).status).toBe(204);
    expect((await api("DELETE", "/sources/oa-1?force=true")).status).toBe(204);
    expect((await api("GET", "/sources")).body).toEqual({ data: [], total: 0 });
  });

  test("starts one source of a task with options, and keeps the other", async () => {
    const sources = [{ source_name: "one" }, { source_name: "two" }];
    for (const each of sources) expect((await api("POST", "/sources", { source: { ...source(), ...each } })).status).toBe(201);
    const table_migrate_rule = sources.map((each) => ({
      source: { ...each, schema: "oadb", table: "*" },
      target: { schema: each.source_name },
    }));
    const both = { ...task(), table_migrate_rule, source_config: { source_conf: sources } };
    expect((await api("POST", "/tasks", { task: both })).text).toContain("check_result");
    // A master that dies during the prechecks, or while it removes the checkpoints, must not take the task with it.
    const storedTasks: unknown[] = [];
    onStartStep = async () => void storedTasks.push((await api("GET", "/tasks")).body);
    onTestFinished(() => void (onStartStep = async () => {}));
    for (const options of [{ safe_mode_time_duration: "9s" }, { remove_meta: true }]) {
      expect(await api("POST", "/tasks/oat/start", { source_name_list: ["one"], ...options })).toMatchObject({ status: 200 });
      await expect
        .poll(() => api("GET", "/tasks/oat/status"))
        .toMatchObject({ body: { data: [{ stage: "Running" }, { stage: "Stopped" }] } });
      expect((await api("POST", "/tasks/oat/stop", {})).status).toBe(200);
    }
    expect(storedTasks).toMatchObject([{ total: 1 }, { total: 1 }, { total: 1 }]);
    expect(await api("POST", "/tasks/oat/start", {})).toMatchObject({ status: 200 });
    await expect
      .poll(() => api("GET", "/tasks/oat/status"))
      .toMatchObject({ body: { data: [{ stage: "Running" }, { stage: "Running" }] } });
    await api("POST", "/tasks/oat/stop", {});
    expect((await api("DELETE", "/tasks/oat")).status).toBe(204);
    for (const { source_name } of sources) await api("DELETE", `/sources/${source_name}`);
  });

  test("starts sources that were given different targets", async () => {
    for (const name of ["one", "two"]) {
      await api("POST", "/sources", { source: { ...source(), source_name: name } });
      const target = `{host: ${name}.test, port: 3306, user: root}`;
      const yaml = `{name: oat, task-mode: all, target-database: ${target}, mysql-instances: [{source-id: ${name}}]}`;
      const body = JSON.stringify({ task: yaml, createOnly: true });
      expect(await (await fetch(`${base}/apis/v1alpha1/tasks`, { method: "POST", body })).text()).toContain('"result": true');
    }
    const inStage = (stage: string) => ({ body: { data: [{ stage }, { stage }] } });
    await expect.poll(() => api("GET", "/tasks/oat/status")).toMatchObject(inStage("Stopped"));
    const steps = vi.fn(async () => {});
    onStartStep = steps;
    onTestFinished(() => void (onStartStep = async () => {}));
    expect((await api("POST", "/tasks/oat/start", { remove_meta: true, source_name_list: ["one", "three"] })).status).toBe(400);
    expect((await api("POST", "/tasks/oat/start", { remove_meta: true })).status).toBe(200);
    expect(steps, "the prechecks and the removal of checkpoints, for each target").toHaveBeenCalledTimes(4);
    await expect.poll(() => api("GET", "/tasks/oat/status")).toMatchObject(inStage("Running"));
    for (const path of ["/tasks/oat?force=true&keep_meta=true", "/sources/one", "/sources/two"])
      expect((await api("DELETE", path)).status).toBe(204);
  });

  test("keeps the end that `--until` has given a task", async () => {
    const until = "2099-01-01 00:00:00";
    await api("POST", "/sources", { source: source() });
    const yaml = (await api("POST", "/tasks/converters", { task: task() })).body?.["task_config_file"];
    const body = JSON.stringify({ task: yaml, until, createOnly: true });
    expect(await (await fetch(`${base}/apis/v1alpha1/tasks`, { method: "POST", body })).text()).toContain('"result": true');
    await expect.poll(() => api("GET", "/tasks/oat/status")).toMatchObject({ body: { data: [{ stage: "Stopped" }] } });
    expect((await api("PUT", "/tasks/oat", { task: (await api("GET", "/tasks/oat")).body })).status).toBe(200);
    for (const options of [{}, { safe_mode_time_duration: "9s" }, { remove_meta: true }]) {
      opened.length = 0;
      expect((await api("POST", "/tasks/oat/start", options)).status).toBe(200);
      await expect.poll(() => opened).toMatchObject([{ until }]);
      await api("POST", "/tasks/oat/stop", {});
    }
    expect((await api("DELETE", "/tasks/oat?force=true")).status).toBe(204);
    await api("DELETE", "/sources/oa-1");
  });

  test("warns of what a task would otherwise miss or repeat", async () => {
    runsPrechecks = true;
    onTestFinished(() => void (runsPrechecks = false));
    await database.sql("CREATE DATABASE gaps; CREATE TABLE gaps.t (id INT PRIMARY KEY); INSERT gaps.t VALUES (1)");
    for (const source_name of ["oa-1", "oa-2"]) await api("POST", "/sources", { source: { ...source(), source_name } });
    const [one, two] = [{ source_name: "oa-1" }, { source_name: "oa-2" }];
    const ruleFor = (each: typeof one) => ({ source: { ...each, schema: "gaps", table: "*" }, target: { schema: "gaps2" } });
    const table_migrate_rule = [ruleFor(one)];
    const send = async (method: string, path: string, fields: object) =>
      (await api(method, path, { task: { ...task(), table_migrate_rule, ...fields } })).text;

    const misplaced = { task_mode: "incremental", source_config: { source_conf: [{ ...one, "binlog-name": "bin.000001" }] } };
    const first = await send("POST", "/tasks", misplaced);
    expect(first).toContain("code=26156");
    expect(first).toContain("unknown fields were ignored: /task/source_config/source_conf/0/binlog-name");
    expect(await send("PUT", "/tasks/oat", { source_config: { source_conf: [one, two] } })).toContain("cannot add source oa-2");
    expect(
      await send("POST", "/tasks", {
        name: "twin",
        table_migrate_rule: [one, two].map(ruleFor),
        source_config: { source_conf: [one, two] },
      }),
    ).toContain("code=26120");
    expect(await send("PUT", "/tasks/twin", { name: "twin" })).toContain("source oa-2 stays in the task");

    const shown = (await api("GET", "/tasks/oat?with_status=true")).body;
    const withIdle = { ...(shown as object), binlog_filter_rule: { idle: { ignore_event: ["delete"] } } };
    expect((await api("PUT", "/tasks/oat", { task: withIdle })).text).toContain("filter idle has no effect");
    expect((await api("PUT", "/tasks/oat", { task: shown })).body).toMatchObject({ check_result: expect.not.stringContaining("unknown") });
    const start = async () => await api("POST", "/tasks/oat/start", {});
    expect(await start(), "the first start checks again").toMatchObject({ status: 400, text: expect.stringContaining("code=26120") });
    await api("PUT", "/tasks/oat", { task: { ...(shown as object), accept: ["26120", "26170", "26156", "26154"] } });
    expect(await start()).toMatchObject({ status: 200, text: expect.stringContaining("code=26120") });
    await api("POST", "/tasks/oat/stop", {});

    await database.sql(`CREATE DATABASE dm_meta;
      CREATE TABLE dm_meta.oat_syncer_checkpoint SELECT 'oa-1' id, 'bin.000002' binlog_name, 77 binlog_pos, 1 is_global`);
    await api("DELETE", "/tasks/oat");
    const check = async (how: object) =>
      (await api("POST", "/tasks/check", { task: { ...task(), table_migrate_rule, ...misplaced }, ...how })).text;
    expect(await check({})).not.toContain("26148");
    expect(await check({ remove_meta: true }), "as the web page starts it").toContain('"accept": "26148"');
    expect(await send("POST", "/tasks", misplaced), "checkpoints stay by default").not.toContain("is lost");
    await api("DELETE", "/tasks/oat?keep_meta=false");
    expect(await send("POST", "/tasks", misplaced)).toMatch(/code=26175.*the checkpoint of oa-1 at \(bin.000002, 77\) is lost/);
    expect(await send("POST", "/tasks", { ...misplaced, accept: ["26148"] })).toMatch(/check_result.*is lost/);
    for (const path of ["/tasks/oat", "/tasks/twin", "/sources/oa-1", "/sources/oa-2"])
      expect((await api("DELETE", path)).status).toBe(204);
  });

  test.each([
    [{ task_mode: "incremental", source_config: { source_conf: [{ source_name: "oa-1", binlog_pos: 900 }] } }, "binlog-name"],
    [{ table_migrate_rule: [{ source: { source_name: "oa-1", schema: "oadb", table: "t" }, target: { table: "u" } }] }, "schema"],
  ])("refuses half a setting: %j", async (half, missing) => {
    const { body } = await api("POST", "/tasks/converters", { task: { ...task(), ...half } });
    expect(body).toMatchObject({ error_msg: expect.stringContaining(missing) });
  });

  test("GET followed by PUT leaves a source unchanged", async () => {
    const stored = async () => (JSON.parse((await dmctl("config", "source", "oa-3")).stdout) as { cfg: string }).cfg;
    const own = { ...source(), source_name: "oa-3" };
    const filters = "filters: [{schema-pattern: tmp, events: [drop table], action: Error}]";
    const file = `source-id: oa-3\nfrom: {host: 127.0.0.1, port: ${own.port}, user: ${own.user}, password: "${own.password}"}\nchecker: {backoff-max: 1m}\n${filters}`;
    const gateway = (method: string, path: string, body: unknown) =>
      fetch(`${base}/apis/v1alpha1${path}`, { method, body: JSON.stringify(body) }).then(async (answer) => answer.text());
    expect(await gateway("PUT", "/sources", { op: "StartSource", config: [file] })).toContain('"result": true');
    const sourceBefore = await stored();
    expect((await api("PUT", "/sources/oa-3", { source: (await api("GET", "/sources/oa-3")).body })).status).toBe(200);
    expect(await stored()).toBe(sourceBefore);

    expect((await api("DELETE", "/sources/oa-3")).status).toBe(204);
  });

  test("keeps templates", async () => {
    expect((await api("POST", "/tasks/templates", task())).status).toBe(201);
    expect((await api("POST", "/tasks/templates", task())).body).toMatchObject({ error_code: 20050 });
    expect((await api("GET", "/tasks/templates")).body).toMatchObject({ total: 1, data: [{ name: "oat" }] });
    expect((await api("GET", "/tasks/templates/nope")).body).toMatchObject({ error_code: 20051 });
    expect((await api("DELETE", "/tasks/templates/oat")).status).toBe(204);
    const converted = await api("POST", "/tasks/converters", { task: task() });
    expect((await api("POST", "/tasks/converters", { task_config_file: converted.body?.["task_config_file"] })).body).toMatchObject({
      task: { name: "oat" },
    });
  });

  test("serves the gateway, and dmctl on the same port", async () => {
    const members = await fetch(`${base}/apis/v1alpha1/members?leader=true`);
    expect(await members.text()).toBe(
      `{\n  "result": true,\n  "msg": "",\n  "members": [\n    {\n      "leader": {\n        "msg": "",\n        "name": "m1",\n        "addr": "${address}"\n      }\n    }\n  ]\n}`,
    );
    expect((await dmctl("list-member", "-l")).stdout).toBe(
      `{\n    "result": true,\n    "msg": "",\n    "members": [\n        {\n            "leader": {\n                "msg": "",\n                "name": "m1",\n                "addr": "${address}"\n            }\n        }\n    ]\n}\n`,
    );
    expect((await dmctl("start-relay", "-s", "x")).stdout).toContain("code=46008");
    expect((await dmctl("config", "master", "m1")).stdout).toContain('"result": true');
  });
});

test("a task outlasts a start that fails, and its status has a source that no worker answers for", async () => {
  await api("POST", "/sources", { source: { ...source(), source_name: "last" } });
  const target_config = { ...task().target_config, password: "wrong" };
  const given = {
    ...task(),
    name: "last",
    target_config,
    table_migrate_rule: [],
    source_config: { source_conf: [{ source_name: "last" }] },
  };
  expect((await api("POST", "/tasks", { task: given })).status).toBe(201);
  runsPrechecks = true;
  const start = async () => (await api("POST", "/tasks/last/start", { safe_mode_time_duration: "1s" })).body;
  expect(await start()).toMatchObject({ error_code: 10001 });
  await expect.poll(() => api("GET", "/tasks/last/status"), { timeout: 30_000 }).toMatchObject({ body: { data: [{ stage: "Stopped" }] } });

  await closeWorker();
  expect((await api("GET", "/tasks/last/status")).body).toMatchObject({
    data: [{ source_name: "last", stage: "InvalidStage", error_msg: expect.stringContaining("code=380") }],
  });
  expect(await start()).toMatchObject({ error_code: 38058 });
  expect((await api("GET", "/tasks/last")).status).toBe(200);
});
