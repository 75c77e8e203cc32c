/** The same schema changes on MySQL and here must leave the same structure and rows. */
import { nodeWorld, Secret, seededRandom } from "@skein/base";
import { type Connection, openConnection } from "@skein/mysql";
import { randomStatement } from "@skein/mysql/testing";
import { startMysql } from "@skein/servers";
import { seeds } from "@skein/sim";
import { openDatabase, type TestSession } from "@skein/sql/testing";
import { afterAll, beforeAll, expect, test } from "vitest";
import { refusalSetUp, refusals } from "./refusals.ts";

const world = nodeWorld();
const cleanup = new AsyncDisposableStack();
let mysql: Connection;

beforeAll(async () => {
  const { host, port, user, password } = cleanup.use(await startMysql(world, {}));
  mysql = cleanup.use(await openConnection(world, { host, port, user, password: new Secret(password) }, { mode: "text" }));
});
afterAll(() => cleanup.disposeAsync());

const errnoOf = (statement: Promise<unknown>) =>
  statement.then(
    () => 0,
    (error: { errno: number }) => error.errno,
  );
const resetMysql = () => mysql.executeAll(["DROP DATABASE IF EXISTS test", "CREATE DATABASE test", "USE test", "SET sql_mode = DEFAULT"]);

/** DEFAULT_GENERATED is left out of information_schema on purpose, and compared through SHOW COLUMNS. */
const structure = [
  `SELECT table_name, column_name, ordinal_position, is_nullable, column_type, collation_name, character_maximum_length, numeric_precision,
    numeric_scale, datetime_precision, TRIM(REPLACE(extra, 'DEFAULT_GENERATED', '')), column_comment,
    IF(data_type LIKE '%binary', NULL, column_default)
    FROM information_schema.columns WHERE table_schema = 'test'`,
  `SELECT table_name, index_name, non_unique, seq_in_index, column_name, sub_part, nullable
    FROM information_schema.statistics WHERE table_schema = 'test'`,
  "SELECT * FROM information_schema.table_constraints WHERE table_schema = 'test'",
  "SELECT * FROM information_schema.key_column_usage WHERE table_schema = 'test'",
  "SELECT table_name, table_type, table_collation, table_comment FROM information_schema.tables WHERE table_schema = 'test'",
];

async function expectSameRows(session: TestSession, sql: string, history: string): Promise<void> {
  const sorted = (rows: readonly unknown[]) => rows.map((row) => JSON.stringify(row)).sort();
  expect(sorted(await session.query(sql)), history).toEqual(sorted((await mysql.query(sql)).rows));
}

/** MySQL also stores the current time for a NULL in a column that becomes TIMESTAMP NOT NULL, which is an error here. */
function withoutCurrentTime(sql: string): string {
  return sql.replace(/current_timestamp(\(3\))?/g, "'2021-02-03 04:05:06'").replaceAll("timestamp not null", "timestamp");
}

test("wrong statements get MySQL's error numbers and change nothing", async () => {
  await using database = await openDatabase();
  const session = await database.connect();
  await resetMysql();
  for (const sql of refusalSetUp) await Promise.all([session.execute(sql), mysql.execute(sql)]);
  for (const sql of refusals) {
    const expected = await errnoOf(mysql.execute(sql));
    expect.soft(expected, sql).not.toBe(0);
    expect.soft(await errnoOf(session.execute(sql)), sql).toBe(expected);
  }
  for (const sql of [...structure, "SHOW CREATE TABLE child", "SHOW CREATE TABLE wide", "SHOW FULL COLUMNS FROM wide"])
    await expectSameRows(session, sql, sql);
});

test.each(seeds({ fixed: 1, fresh: 0.5 }))("random changes, seed %i", async (seed) => {
  await using database = await openDatabase();
  const session = await database.connect();
  await resetMysql();
  const random = seededRandom(seed, "ddl");
  const tables = () =>
    database.service.catalog.schema.tables("test").flatMap((table) => (table.kind === "table" ? [table.definition] : []));
  const history: string[] = [];
  for (let round = 0; round < 60; round++) {
    const sql = withoutCurrentTime(randomStatement(random, tables(), "mysql"));
    // MySQL goes first, since it refuses some changes for reasons of InnoDB.
    if ((await errnoOf(mysql.execute(sql))) !== 0) continue;
    history.push(sql);
    expect(await errnoOf(session.execute(sql)), history.join(";\n")).toBe(0);
    const created = /^create table (\w+)/.exec(sql)?.[1];
    if (created !== undefined)
      await Promise.all([session, mysql].map((each) => each.execute(`INSERT IGNORE INTO ${created} () VALUES ()`)));
  }
  expect(history.length).toBeGreaterThan(20);
  for (const sql of [...structure, ...tables().map(({ name }) => `SELECT * FROM ${name}`)])
    await expectSameRows(session, sql, history.join(";\n"));
  for (const { name } of tables()) await session.execute(`ADMIN CHECK TABLE ${name}`);
});
