/** Whenever a target computes other values for a generated column than its source, the task warns. */
import { isCodedError, seededRandom } from "@skein/base";
import { type Connection, MysqlServerError, openConnection, parseCreateTable, type TableDefinition, targetCreateTable } from "@skein/mysql";
import { type DatabaseServer, startMariadb, startMysql } from "@skein/servers";
import { repeatCommand, seeds } from "@skein/sim";
import { afterAll, beforeAll, expect, test } from "vitest";
import { endpointOf } from "../endpoint.ts";
import { world } from "../sync/testing/running-unit.ts";
import { definitionDifferences } from "../target/core/definition-differences.ts";
import { bytesOf, textOf } from "../target/core/meta-tables.ts";
import { shownTable, tableText } from "../target/core/shown-table.ts";
import { lenientMode } from "../target/core/strictness.ts";
import { testSubtask } from "../testing/subtask.ts";
import { versionRisks } from "./core/generated-risks.ts";
import { valueRisks } from "./core/value-risks.ts";
import { inputs, type RandomColumn, randomColumn, randomRows } from "./testing/random-expressions.ts";

const columnsPerSeed = 100;
const rowCount = 200;
const stack = new AsyncDisposableStack();
let servers: Connection[];

beforeAll(async () => {
  const connect = async (server: DatabaseServer) => {
    const endpoint = endpointOf(testSubtask(stack.use(server), server).from);
    await server.sql("CREATE DATABASE d CHARSET utf8mb4");
    const connection = stack.use(await openConnection(world, endpoint, { mode: "bytes" }));
    await connection.executeAll(["USE d", `SET sql_mode = '${lenientMode}', default_tmp_storage_engine = MyISAM`]);
    return connection;
  };
  servers = await Promise.all([
    startMariadb(world, { release: "mariadb" }).then(connect),
    startMariadb(world, { release: "mariadb-11" }).then(connect),
    startMysql(world, { release: "mysql-8" }).then(connect),
    startMysql(world, { release: "mysql-9" }).then(connect),
  ]);
});
afterAll(() => stack.disposeAsync());

const columnsSql = (names: readonly string[]) => ["id INT PRIMARY KEY", ...names.map((name) => `${name} ${inputs[name]?.type}`)].join(", ");

async function executeInUtf8(server: Connection, sqls: readonly string[]): Promise<void> {
  await server.executeAll(["SET NAMES utf8mb4", ...sqls.map(bytesOf), "SET NAMES binary"]);
}

interface Computed {
  readonly text: string;
  readonly definition: TableDefinition;
  readonly values: readonly (string | null | undefined)[];
}

/** Null if the server refuses the table or a row. Temporary tables are much quicker to create. */
async function compute(server: Connection, create: string, { type, reads }: RandomColumn): Promise<Computed | null> {
  const names = ["id", ...reads].join(", ");
  try {
    await executeInUtf8(server, ["DROP TEMPORARY TABLE IF EXISTS t", create.replace(/^CREATE TABLE/, "CREATE TEMPORARY TABLE")]);
    await server.execute(`INSERT INTO t (${names}) SELECT ${names} FROM samples`);
  } catch (error) {
    if (error instanceof MysqlServerError) return null;
    throw error;
  }
  const text = shownTable(tableText(await server.query("SHOW CREATE TABLE t")) ?? "").replace("TEMPORARY ", "");
  const definition = parseCreateTable(text, { flavor: server.flavor, schema: "d" });
  const isFloat = /^(?:FLOAT|DOUBLE)$/.test(type);
  const { rows } = await server.query(`SELECT ${isFloat ? "g + 0e0" : "g"} FROM t ORDER BY id`);
  return { text, definition, values: rows.map(([value]) => (isFloat && value != null ? String(Number(value)) : value)) };
}

/** Null if the target has no form for it, which stops the task. */
function createFor({ flavor }: Connection, target: Connection, { text, definition }: Computed): string | null {
  try {
    return flavor === target.flavor ? text : targetCreateTable(definition, { dialect: target.flavor }).sql;
  } catch (error) {
    if (isCodedError(error)) return null;
    throw error;
  }
}

function isWarned(source: Connection, own: TableDefinition, target: Connection, there: TableDefinition | null): boolean {
  const families = { source: source.flavor, target: target.flavor };
  return (
    valueRisks(own, there, false, source.flavor !== target.flavor).length > 0 ||
    versionRisks(own, there, source, target).length > 0 ||
    (there !== null && definitionDifferences(own, there, families).length > 0)
  );
}

/** One entry per target that was compared: null if it agrees with the source. */
async function differencesFrom(source: Connection, column: RandomColumn): Promise<(string | null)[]> {
  const generated = `g ${column.type} AS (${column.expression}) STORED`;
  const own = await compute(source, `CREATE TABLE t (${columnsSql(column.reads)}, ${generated})`, column);
  if (own === null) return [];
  const compared = servers.map(async (target) => {
    const create = target === source || isWarned(source, own.definition, target, null) ? null : createFor(source, target, own);
    const there = create === null ? null : await compute(target, create, column);
    if (there === null || isWarned(source, own.definition, target, there.definition)) return [];
    const id = own.values.findIndex((value, at) => value !== there.values[at]);
    if (id === -1) return [null];
    const [row] = await target.queryObjects(`SELECT ${["id", ...column.reads].join(", ")} FROM samples WHERE id = ${id}`);
    const [from, to] = [source, target].map(({ serverVersion }) => serverVersion.split("-")[0]);
    return [`${generated}: ${textOf(JSON.stringify([row, own.values[id], there.values[id]]))} from ${from} to ${to}`];
  });
  return (await Promise.all(compared)).flat();
}

test.each(seeds({ fixed: 2, fresh: 1 }))("seed %i", async (seed) => {
  const random = seededRandom(seed, "random-expressions");
  const create = `CREATE TEMPORARY TABLE samples (${columnsSql(Object.keys(inputs))})`;
  const insert = `INSERT INTO samples VALUES ${randomRows(random, rowCount)}`;
  for (const server of servers) await executeInUtf8(server, ["DROP TEMPORARY TABLE IF EXISTS samples", create, insert]);
  const outcomes: (string | null)[] = [];
  for (let count = 0; count < columnsPerSeed; count++) {
    const column = randomColumn(random);
    for (const source of servers) outcomes.push(...(await differencesFrom(source, column)));
  }
  const repeat = repeatCommand(seed, "packages/migration/src/check/random-expressions.integration.test.ts");
  expect(outcomes.length).toBeGreaterThan(columnsPerSeed);
  expect(
    outcomes.filter((one) => one !== null),
    repeat,
  ).toEqual([]);
});
