import { describe, expect, test } from "vitest";
import { parseSource } from "../config/source-yaml.ts";
import type { SubtaskConfig } from "../config/subtask-config.ts";
import { makeSubtasks, parseTask } from "../config/task-yaml.ts";
import { createRouter } from "../filter/core/router.ts";
import { createTableFilter } from "../filter/core/table-filter.ts";
import type { MasterService } from "../master/service-context.ts";
import type { ApiTask } from "./api-task.ts";
import type { ApiContext } from "./ask-master.ts";
import { queryValue, shapeProblem } from "./check-request.ts";
import { openApiDocument, operations } from "./document.ts";
import { answerGateway } from "./gateway.ts";
import { handlers } from "./handlers.ts";
import { jsonText } from "./http.ts";
import type { Shape } from "./key-shapes.ts";
import { matchPath } from "./match-path.ts";
import { taskFromYaml, taskYaml } from "./task-conversion.ts";

const bodyOf = (id: string) => operations.find((each) => each.id === id)?.body as Shape;

const task: ApiTask = {
  name: "oat",
  task_mode: "all",
  meta_schema: "dm_meta",
  enhance_online_schema_change: true,
  on_duplicate: "replace",
  ignore_checking_items: ["version", "dump_privilege"],
  target_config: { host: "127.0.0.1", port: 18400, user: "dm", password: "pw: '123" },
  binlog_filter_rule: { nodrop: { ignore_event: ["drop table"], ignore_sql: ["^drop"] } },
  table_migrate_rule: [
    { source: { source_name: "oa-1", schema: "oadb", table: "*" }, target: { schema: "oadb2", table: "" }, binlog_filter_rule: ["nodrop"] },
    { source: { source_name: "oa-2", schema: "s", table: "t1" } },
  ],
  source_config: {
    full_migrate_conf: { export_threads: 2, import_threads: 4 },
    incr_migrate_conf: { repl_threads: 8, repl_batch: 50 },
    source_conf: [{ source_name: "oa-1" }, { source_name: "oa-2", binlog_name: "bin.000001", binlog_pos: 4, binlog_gtid: "" }],
  },
};

describe("the OpenAPI", () => {
  test("has a handler for each operation, and no other", () => {
    expect(Object.keys(handlers).sort()).toEqual(operations.map((each) => each.id).sort());
    const document = openApiDocument("v1") as { paths: Record<string, Record<string, unknown>> };
    expect(Object.values(document.paths).flatMap((each) => Object.keys(each))).toHaveLength(operations.length);
  });

  test.each([
    ["createSource", { source: { source_name: "a", host: "h", user: "u" } }, 'Error at "/source/enable": property "enable" is missing'],
    ["transferSource", {}, 'Error at "/worker_name": property "worker_name" is missing'],
    ["updateClusterInfo", { master_topology_list: 1 }, 'Error at "/master_topology_list": Field must be set to array or not be present'],
    ["createTask", { task: { ...task, task_mode: "x" } }, 'Error at "/task/task_mode": value "x" is not one of the allowed values'],
    ["createTask", { task: { ...task, name: null } }, 'Error at "/task/name": Value is not nullable'],
    [
      "createTask",
      { task: { ...task, target_config: { ...task.target_config, port: "1" } } },
      'Error at "/task/target_config/port": Field must be set to integer or not be present',
    ],
    ["createTask", { task }, null],
  ])("%s refuses what does not fit its shape", (id, body, problem) => expect(shapeProblem(bodyOf(id), body)).toBe(problem));

  test("reads query values by their shape", () => {
    expect(queryValue({ type: "boolean" }, ["true"])).toBe(true);
    expect(queryValue({ type: "boolean" }, ["yes"])).toBeUndefined();
    expect(queryValue({ type: "array" }, ["a,b", "c"])).toEqual(["a", "b", "c"]);
    expect(queryValue({ type: "string", enum: ["Running"] }, ["x"])).toBeUndefined();
  });

  test("finds the names in a path", () => {
    expect(matchPath("/tasks/{task-name}/start", "/tasks/a%2Fb/start")).toEqual({ "task-name": "a/b" });
    expect(matchPath("/tasks/{task-name}", "/tasks/")).toBeNull();
    expect(matchPath("/tasks/{task-name}", "/tasks/%zz")).toBeNull();
  });

  test("prints keys in order, with 64-bit numbers as they are", () => {
    expect(jsonText({ b: [], a: JSON.rawJSON("7710503400751391424"), c: { x: null, y: undefined } })).toBe(
      '{\n    "a": 7710503400751391424,\n    "b": [],\n    "c": {\n        "x": null\n    }\n}',
    );
  });
});

describe("a task", () => {
  test("becomes a task.yaml that is accepted, and comes back", () => {
    const yaml = taskYaml(task);
    const parsed = parseTask(yaml);
    expect(parsed.sourceIds).toEqual(["oa-1", "oa-2"]);
    expect(parsed.shape.routes["route-01"]).toMatchObject({ "schema-pattern": "oadb", "table-pattern": "*", "target-schema": "oadb2" });
    expect(parsed.shape.filters["filter-01"]).toMatchObject({ events: ["drop table"], action: "Ignore" });
    const back = taskFromYaml(yaml);
    expect(back).toMatchObject({
      name: "oat",
      target_config: { password: "pw: '123", port: 18400 },
      ignore_checking_items: ["version", "dump_privilege"],
      source_config: {
        full_migrate_conf: { export_threads: 2, import_threads: 4 },
        incr_migrate_conf: { repl_threads: 8, repl_batch: 50 },
        source_conf: [{ source_name: "oa-1" }, { source_name: "oa-2", binlog_name: "bin.000001", binlog_pos: 4 }],
      },
    });
    expect(back.table_migrate_rule).toEqual([
      {
        source: { source_name: "oa-1", schema: "oadb", table: "*" },
        target: { schema: "oadb2", table: "" },
        binlog_filter_rule: ["filter-01"],
      },
      { source: { source_name: "oa-2", schema: "s", table: "t1" } },
    ]);
    expect(taskFromYaml(taskYaml(back))).toEqual(back);
  });

  test("with a filter that is not there is refused", () => {
    expect(() => taskYaml({ ...task, binlog_filter_rule: {} })).toThrow("filter rule name nodrop not found.");
  });

  test("with a rule for a source that it lacks is refused, unless an update has just taken that source out", () => {
    const lacking = { ...task, source_config: { ...task.source_config, source_conf: [{ source_name: "oa-1" }] } };
    expect(() => taskYaml(lacking)).toThrow("a rule for source oa-2, which is not in `source_conf`");
    expect(parseTask(taskYaml(lacking, taskYaml(task))).sourceIds).toEqual(["oa-1"]);
  });

  test("written for dmctl shows databases as tables without a name", () => {
    const yaml = `
name: t
task-mode: full
target-database: {host: h, port: 1, user: u, password: ""}
mysql-instances: [{source-id: s, block-allow-list: b}]
block-allow-list: {b: {do-dbs: [shop]}}
`;
    expect(taskFromYaml(yaml).table_migrate_rule).toEqual([{ source: { source_name: "s", schema: "shop", table: "" } }]);
  });
});

describe("GET, then PUT of the same body", () => {
  const yaml = `
name: t
task-mode: all
target-database: {host: h, port: 4000, user: u, password: secret, security: {ssl-ca-base64: Y2E=, ssl-key-base64: a2V5}}
mysql-instances:
  - {source-id: s, block-allow-list: b, filter-rules: [f], expression-filters: [e], syncer: {compact: true, batch: 7}}
block-allow-list: {b: {ignore-dbs: [tmp]}}
filters: {f: {schema-pattern: shop, events: [insert], action: Do}}
expression-filter: {e: {schema: shop, table: t, insert-value-expr: a = 1}}
`;
  /** The configuration sent to the master after the client applies `change`. */
  async function sentBack(change: (task: ApiTask) => object = (task) => task) {
    const asked: { task?: string } = {};
    const service = {
      ListTaskConfigs: async () => ({ result: true, taskConfigs: { t: yaml } }),
      QueryStatus: async () => ({ result: true, sources: [] }),
      UpdateTask: async (request: { task: string }) => Object.assign(asked, request, { result: true }),
    } as unknown as MasterService;
    const call = (id: string, body: object) =>
      handlers[id]?.(
        {
          params: { "task-name": "t" },
          query: {},
          body: body as Record<string, unknown>,
          unknownFields: [],
          signal: new AbortController().signal,
        },
        {
          service,
        } as unknown as ApiContext,
      );
    const shown = JSON.parse(JSON.stringify(await call("getTask", {}))) as ApiTask;
    expect(JSON.stringify(shown)).not.toMatch(/secret|"key"/);
    await call("updateTask", { task: change(shown) });
    return parseTask(asked.task ?? "").shape;
  }

  test("changes nothing", async () => {
    const shape = await sentBack();
    expect(Object.values(shape.filters)).toMatchObject([{ events: ["insert"], action: "Do" }]);
    expect(Object.values(shape["block-allow-list"])).toMatchObject([{ "ignore-dbs": ["tmp"], "do-tables": [] }]);
    expect(shape["target-database"]).toMatchObject({ password: "secret", security: { "ssl-ca-base64": "Y2E=", "ssl-key-base64": "a2V5" } });
    expect(Object.values(shape.syncers)).toMatchObject([{ compact: true, batch: 7 }]);
  });

  test("changing one field changes only that field", async () => {
    const shape = await sentBack((task) => ({
      ...task,
      timezone: "+08:00",
      source_config: { ...task.source_config, incr_migrate_conf: { repl_threads: 16, repl_batch: 9 } },
      table_migrate_rule: [{ source: { source_name: "s", schema: "shop", table: "" }, target: { schema: "store" } }],
    }));
    expect(shape.timezone).toBe("+08:00");
    expect(Object.values(shape.syncers)).toMatchObject([{ compact: true, batch: 9 }]);
    expect(Object.values(shape.routes)).toMatchObject([{ "schema-pattern": "shop", "target-schema": "store" }]);
    expect(Object.values(shape["block-allow-list"])).toMatchObject([{ "do-tables": [{ "db-name": "shop" }], "ignore-dbs": ["tmp"] }]);
    expect(Object.values(shape.filters)).toMatchObject([{ action: "Do" }]);
  });
});

describe("changed rules of a task from a file", () => {
  const tables = ["shop.a", "shop.b", "crm.a", "crm.b", "tmp.a"];
  const entry = (key: string, schema: string, table: string) => `${key}: [{db-name: "${schema}", tbl-name: "${table}"}]`;
  const [onlyA, everyA, notB] = [entry("do-tables", "shop", "a"), entry("do-tables", "*", "a"), entry("ignore-tables", "shop", "b*")];
  const sources = new Map([["s", parseSource("source-id: s\nfrom: {host: h, port: 1, user: u}")]]);
  /** The tables that are migrated after the rules were sent twice. */
  function migrated(list: string, rules: string): string {
    let yaml = `{name: t, task-mode: all, target-database: {host: h, port: 1, user: u, password: ""},
      mysql-instances: [{source-id: s, block-allow-list: b}], block-allow-list: {b: {${list}}}}`;
    const table_migrate_rule = rules.split(" ").map((rule) => {
      const [schema = "", table = ""] = rule.split(".");
      return { source: { source_name: "s", schema, table }, target: { schema: "there", table } };
    });
    const { task_config_file: _, ...shown } = taskFromYaml(yaml);
    for (const _ of ["first", "again"]) yaml = taskYaml({ ...shown, table_migrate_rule }, yaml);
    const subtask = makeSubtasks(parseTask(yaml), sources)[0] as SubtaskConfig;
    const filter = createTableFilter(subtask.blockAllowList, subtask);
    return tables.filter((name) => filter.tableAllowed(...(name.split(".") as [string, string]))).join(" ");
  }

  test.each([
    [`do-dbs: [shop], ${onlyA}`, "shop.a shop.", "shop.a"],
    [`do-dbs: [shop], ${onlyA}`, "shop.a shop. crm.b", "shop.a crm.b"],
    [`do-dbs: [shop], ${onlyA}`, "shop.*", "shop.a shop.b"],
    [`do-dbs: [shop], ${everyA}`, "*.a shop. shop.b", "shop.a shop.b"],
    [`do-dbs: [shop], ${notB}`, "shop. shop.a", "shop.a"],
    [`do-dbs: [shop], ${notB}`, "shop. crm.*", "shop.a crm.a crm.b"],
    [`do-dbs: [shop], ${notB}`, "shop.a crm.b", "shop.a crm.b"],
    [`ignore-dbs: [tmp], ${notB}`, "*. crm.a", "shop.a crm.a crm.b"],
    ["do-dbs: [shop], ignore-dbs: [shop]", "shop. crm.a", "shop.a shop.b crm.a"],
  ])("keep the exclusions of {%s} with %s", (list, rules, expected) => {
    expect(migrated(list, rules)).toBe(expected);
  });

  test.each([
    [`do-dbs: [shop], ${onlyA}`, "shop.", "do-tables"],
    [`do-dbs: [shop], ${everyA}`, "*.a shop. crm.b", "do-dbs"],
    [`do-dbs: [shop], ${everyA}`, "*.a", "do-dbs"],
    [`do-dbs: [shop], ${notB}`, "shop. crm.a", "ignore-tables"],
    [`ignore-dbs: [tmp], ${notB}`, "shop. t*.", "ignore-dbs"],
  ])("are refused if {%s} cannot hold with %s", (list, rules, key) => {
    expect(() => migrated(list, rules)).toThrow(`would migrate tables that its \`${key}\` leaves out`);
  });
});

describe("routes and filters of a task from a file", () => {
  const fileWith = (routes: readonly string[], filters: readonly string[] = []) => {
    const names = (blocks: readonly string[]) => blocks.map((_, at) => `r${at}`).join();
    const named = (blocks: readonly string[]) => blocks.map((block, at) => `r${at}: {${block}}`).join();
    return `{name: t, task-mode: all, target-database: {host: h, port: 1, user: u, password: ""},
      mysql-instances: [{source-id: s, block-allow-list: b, route-rules: [${names(routes)}], filter-rules: [${names(filters)}]}],
      block-allow-list: {b: {do-dbs: ["shop_*", old]}}, routes: {${named(routes)}}, filters: {${named(filters)}}}`;
  };
  const edited = (yaml: string, change: (rules: ApiTask["table_migrate_rule"]) => ApiTask["table_migrate_rule"]) => {
    const shown = taskFromYaml(yaml);
    return taskYaml({ ...shown, table_migrate_rule: change(shown.table_migrate_rule) }, yaml);
  };
  const appended = (yaml: string, schema: string, target?: string) =>
    edited(yaml, (rules) => [
      ...rules,
      { source: { source_name: "s", schema, table: "" }, ...(target === undefined ? {} : { target: { schema: target } }) },
    ]);
  const sources = new Map([["s", parseSource("source-id: s\nfrom: {host: h, port: 1, user: u}")]]);
  const subtaskOf = (yaml: string) => makeSubtasks(parseTask(yaml), sources)[0] as SubtaskConfig;
  const targetsOf = (yaml: string, schema: string) => {
    const subtask = subtaskOf(yaml);
    const router = createRouter(subtask.routes, subtask);
    return [router.routeSchema(schema), router.route(schema, "t").schema];
  };
  const route = (from: string, to: string) => `schema-pattern: "${from}", target-schema: ${to}`;

  test("stay as they are, in their order, when rules for other databases are appended", () => {
    const routes = [route("old", "attic"), route("shop_old", "archive"), route("shop_*", "main"), route("*", "rest")];
    const filters = ["Ignore", "Do", "Error"].map((action) => `schema-pattern: old, events: [drop database], action: ${action}`);
    const yaml = fileWith(routes, filters);
    const [before, after] = [subtaskOf(yaml), subtaskOf(appended(appended(yaml, "x"), "y"))];
    expect(after.routes).toEqual(before.routes);
    expect(new Set(after.filters)).toEqual(new Set(before.filters));
  });

  test("let a new route for one database take effect beside a pattern", () => {
    expect(targetsOf(appended(fileWith([route("*", "rest")]), "x", "own"), "x")).toEqual(["own", "own"]);
  });

  test("change together if one is for a database and one for all its tables", () => {
    const yaml = fileWith([route("old", "attic"), `${route("old", "attic")}, table-pattern: "*"`]);
    const moved = edited(yaml, (rules) =>
      rules.map((rule) => (rule.target === undefined ? rule : { ...rule, target: { schema: "cellar" } })),
    );
    expect(targetsOf(moved, "old")).toEqual(["cellar", "cellar"]);
    expect(
      targetsOf(
        edited(yaml, (rules) => rules.map(({ source }) => ({ source }))),
        "old",
      ),
    ).toEqual(["old", "old"]);
  });

  test.each(["Do", "Error"])("with the action %s are not shown as events to ignore", (action) => {
    const shown = taskFromYaml(fileWith([], [`schema-pattern: old, events: [insert], action: ${action}`]));
    expect(JSON.stringify([shown.binlog_filter_rule, shown.table_migrate_rule])).not.toContain("insert");
    expect(shown.task_config_file).toContain(action);
  });
});

describe("the gateway", () => {
  const asked: unknown[] = [];
  const service = new Proxy({} as MasterService, {
    get: (_target, method) => async (request: unknown) => {
      asked.push([method, request]);
      return { result: false, msg: "no" };
    },
  });
  const call = (method: string, path: string, body = "") =>
    answerGateway(service, method, new URL(`http://m/apis/v1alpha1${path}`), Buffer.from(body), new AbortController().signal);

  test("takes names from path, query and body, and enums as number or name", async () => {
    asked.length = 0;
    expect(await call("PUT", "/tasks/bench", '{"op":2,"sources":["s"]}')).toEqual({
      status: 200,
      text: '{\n  "op": "InvalidOp",\n  "result": false,\n  "msg": "no",\n  "sources": [\n  ]\n}',
    });
    await call("GET", "/members?leader=true&names=a&names=b");
    await call("PUT", "/sources", '{"op":"ShowSource"}');
    expect(asked).toMatchObject([
      ["OperateTask", { op: "Pause", name: "bench", sources: ["s"] }],
      ["ListMember", { leader: true, names: ["a", "b"] }],
      ["OperateSource", { op: "ShowSource" }],
    ]);
  });

  test.each([
    ["POST", "/tasks", "bad", 400, 3],
    ["PUT", "/leader/9", "", 400, 3],
    ["GET", "/nope", "", 501, 12],
    ["PATCH", "/tasks", "", 501, 12],
  ])("%s %s %s is %i", async (method, path, body, status, code) => {
    const answer = await call(method, path, body);
    expect(answer.status).toBe(status);
    expect(JSON.parse(answer.text)).toMatchObject({ code, details: [] });
  });
});
