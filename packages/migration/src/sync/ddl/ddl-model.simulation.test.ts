/**
 * Schema changes under workers that die before any write, and so after any DDL. Between two workers an operator may read the task or
 * the tracked structures and write them back unchanged. The reader, the DDL path, the filters, the tracker and the checkpoint are the
 * real ones; source and target are in memory. Each worker must find the source's structures as of its checkpoint, and at the end the
 * target equals the source, except for what the task keeps from it.
 */
import { seededRandom, type World } from "@skein/base";
import type { TableDefinition } from "@skein/mysql";
import { Simulation } from "@skein/sim";
import { expect, test } from "vitest";
import { parseSource } from "../../config/source-yaml.ts";
import type { SubtaskConfig } from "../../config/subtask-config.ts";
import { makeSubtasks, parseTask } from "../../config/task-yaml.ts";
import { selectionOf } from "../../filter/core/table-selection.ts";
import type { ApiTask } from "../../openapi/api-task.ts";
import { shownTask, taskFromYaml, taskYaml } from "../../openapi/task-conversion.ts";
import { createCheckpointStore } from "../../target/checkpoint-store.ts";
import type { Target } from "../../target/target.ts";
import { runSeeds } from "../../testing/simulations.ts";
import { runSchemaCommand } from "../tables/schema-commands.ts";
import { parseTableInfo } from "../tables/structures.ts";
import { SchemaHistory, type Wishes } from "../testing/schema-history.ts";
import { SchemaServer, type Shape } from "../testing/schema-server.ts";
import { type Gate, SchemaTarget } from "../testing/schema-target.ts";
import { replicate } from "../testing/schema-worker.ts";

const deathsMax = 8;

function taskFile({ ignoredSchema, guardedSchema, keepsDeletedRows }: Wishes): string {
  const filters = {
    ...(guardedSchema !== null && { guard: { "schema-pattern": guardedSchema, events: ["incompatible ddl changes"], action: "Ignore" } }),
    ...(keepsDeletedRows && { keep: { "schema-pattern": "*", events: ["all ddl", "insert", "update"], action: "Do" } }),
  };
  return JSON.stringify({
    name: "task",
    "task-mode": "incremental",
    "target-database": { host: "target", port: 3306, user: "root", password: "" },
    "mysql-instances": [{ "source-id": "src-1", "block-allow-list": "list", "filter-rules": Object.keys(filters) }],
    "block-allow-list": { list: { "ignore-dbs": [ignoredSchema] } },
    filters,
  });
}

function subtaskOf(task: string, enableGtid: boolean): SubtaskConfig {
  const source = parseSource(`{ source-id: src-1, enable-gtid: ${enableGtid}, from: { host: source, port: 3306, user: root } }`);
  return makeSubtasks(parseTask(task), new Map([["src-1", source]]))[0] as SubtaskConfig;
}

/** The OpenAPI's GET, then PUT of the same body. */
function rewriteTask(task: string): string {
  return taskYaml(JSON.parse(JSON.stringify(shownTask(taskFromYaml(task)))) as ApiTask, task);
}

/** `binlog-schema list`, then `binlog-schema update` with the text that it printed. */
async function rewriteStructures(world: World, config: SubtaskConfig, target: Target, names: readonly string[]): Promise<void> {
  const context = { world, config, target, flavor: "mariadb", router: selectionOf(config).router } as const;
  const { signal } = new AbortController();
  for (const [database = "", table = ""] of names.map((name) => name.split("."))) {
    const command = { database, table, schema: "", fromSource: false, fromTarget: false };
    const schema = await runSchemaCommand(context, { ...command, op: "GetSchema" }, signal);
    await runSchemaCommand(context, { ...command, op: "SetSchema", schema }, signal);
  }
}

function shapeOf({ columns, indexes }: TableDefinition): Shape {
  return {
    columns: columns.map(({ name, type, nullable, defaultSql = "NULL" }) => {
      const members = type.members?.map((member) => `'${member.replaceAll("'", "''")}'`);
      return { name, definition: `${type.name}(${members?.join() ?? 11}) ${nullable ? `DEFAULT ${defaultSql}` : "NOT NULL"}` };
    }),
    indexes: indexes.filter(({ kind }) => kind !== "primary").map(({ name, parts }) => ({ name, column: parts[0]?.column ?? "" })),
  };
}

/** Returns the migrated tables that the source had at the checkpoint. */
async function expectStoredStructures(target: Target, history: SchemaHistory, { ignoredSchema, guardedSchema }: Wishes): Promise<string[]> {
  const { global, tables } = await createCheckpointStore(target, "mariadb").load();
  const shapes = history.shapes[history.log.countAt(global?.position ?? history.log.start)] ?? [];
  const wanted = Object.fromEntries([...shapes].filter(([name]) => !name.startsWith(`${ignoredSchema}.`)));
  // A table that a filter keeps in the target may keep its structure too.
  const isKept = (name: string) => !(name in wanted) && history.expected.shapes.has(name) && name.startsWith(`${guardedSchema}.`);
  const stored = tables
    .filter(({ schema, table }) => !isKept(`${schema}.${table}`))
    .map(({ schema, table, tableInfo }) => [`${schema}.${table}`, tableInfo && shapeOf(parseTableInfo(tableInfo))]);
  expect(Object.fromEntries(stored), "the stored structures are not the source's").toEqual(wanted);
  return Object.keys(wanted);
}

function contentsOf(server: SchemaServer) {
  const rowsOf = (name: string) => Object.fromEntries(server.rowsOf(name).map((row) => [row["id"], row]));
  return {
    schemas: server.schemas,
    ...Object.fromEntries([...server.shapes].map(([name, shape]) => [name, { ...shape, rows: rowsOf(name) }])),
  };
}

async function runSeed(seed: number) {
  const reached = { deathsAfterDdl: 0, tasksRewritten: 0, structuresRewritten: 0 };
  const random = seededRandom(seed, "ddl-model");
  const wishes = { ignoredSchema: "private", guardedSchema: random.chance(0.6) ? "vault" : null, keepsDeletedRows: random.chance(0.3) };
  const history = new SchemaHistory(random, wishes, 60);
  const simulated = new Simulation({ seed }).world("worker");
  const world: World = { ...simulated, clock: { ...simulated.clock, afterTurn: (run) => void setImmediate(run) } };
  const server = new SchemaServer();
  const operator = new SchemaTarget(server, async () => ({ isUnknown: false }));
  const enableGtid = random.chance(0.5);
  let task = taskFile(wishes);
  let config = subtaskOf(task, enableGtid);

  for (let deaths = 0; ; deaths++) {
    const death = Promise.withResolvers<"died">();
    let last: Parameters<Gate>[0] | "died" = "transaction";
    const gate: Gate = async (write) => {
      await new Promise((resolve) => setImmediate(resolve));
      if (last !== "died" && deaths < deathsMax && random.chance(last === "ddl" ? 0.12 : 0.03)) {
        if (last === "ddl") reached.deathsAfterDdl++;
        last = "died";
        death.resolve(last);
      }
      if (last === "died") return await new Promise(() => {});
      last = write;
      return { isUnknown: random.chance(0.05) };
    };
    const outcome = await Promise.race([replicate(world, config, history, new SchemaTarget(server, gate)), death.promise]);
    const tables = await expectStoredStructures(operator, history, wishes);
    if (outcome !== "died") break;
    if (random.chance(0.15)) {
      task = rewriteTask(task);
      config = subtaskOf(task, enableGtid);
      reached.tasksRewritten++;
    }
    if (random.chance(0.15)) {
      await rewriteStructures(world, config, operator, tables);
      reached.structuresRewritten += tables.length;
    }
  }
  expect(contentsOf(server), "the target is not the source less what the task keeps from it").toEqual(contentsOf(history.expected));
  return reached;
}

test("each schema change takes effect once, unless the task keeps it from the target", () =>
  runSeeds(
    {
      fixed: 40,
      fresh: 2,
      file: "packages/migration/src/sync/ddl/ddl-model.simulation.test.ts",
      countsMin: { deathsAfterDdl: 21, tasksRewritten: 21, structuresRewritten: 21 },
    },
    runSeed,
  ));
