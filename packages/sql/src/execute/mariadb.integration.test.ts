import { isDeepStrictEqual } from "node:util";
import { nodeWorld, seededRandom } from "@skein/base";
import { type DatabaseServer, openSql, type SqlSession, startMariadb, startMysql } from "@skein/servers";
import { isLong, seeds } from "@skein/sim";
import { afterAll, expect, test } from "vitest";
import { openDatabase } from "../testing/open-database.ts";
import { comparable, RandomQueries, type RandomQuery } from "./testing/random-queries.ts";
import { randomTables } from "./testing/random-tables.ts";

const names = "SET NAMES utf8mb4 COLLATE utf8mb4_general_ci";
/** The references get no keys and few optimizations, so that they make fewer mistakes of their own. */
const plainSettings = `${names}, sql_mode = '', optimizer_switch = 'semijoin=off,materialization=off,derived_merge=off'`;

const cleanup = new AsyncDisposableStack();
afterAll(() => cleanup.disposeAsync());

/** Starts the server, and loads tables, when first asked. */
function reference(start: () => Promise<DatabaseServer>): (tables: string, query: RandomQuery) => Promise<string[]> {
  let session: SqlSession | undefined;
  let loaded: string | undefined;
  return async (tables, { sql, isOrdered }) => {
    session ??= cleanup.use(await openSql(cleanup.use(await start())));
    if (loaded !== tables) await session.query(`${plainSettings}; DROP DATABASE IF EXISTS q; CREATE DATABASE q; USE q; ${tables}`);
    loaded = tables;
    return comparable((await session.query(sql)).map(Object.values), isOrdered);
  };
}

const mariadb = reference(() => startMariadb(nodeWorld()));
const mysql = reference(() => startMysql(nodeWorld()));

test.each(seeds({ fixed: isLong ? 10 : 2 }))("random queries agree with MariaDB, or else with MySQL, seed %i", async (seed) => {
  const random = seededRandom(seed);
  const { withKeys, withoutKeys } = randomTables(random);
  await using database = await openDatabase();
  const session = await database.connect();
  await session.execute(`${names}; ${withKeys}`);
  const queries = new RandomQueries(random);
  for (let count = 0; count < (isLong ? 150 : 100); count++) {
    const query = queries.query();
    const rows = comparable(await session.query(query.sql), query.isOrdered);
    const first = await mariadb(withoutKeys, query);
    expect(rows, query.sql).toEqual(isDeepStrictEqual(rows, first) ? first : await mysql(withoutKeys, query));
  }
});
