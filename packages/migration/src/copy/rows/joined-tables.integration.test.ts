/**
 * Cascading deletes and updates during the full copy. The binlog names only the parent table, so both sides end up equal only if all the
 * tables were copied from one snapshot.
 */
import { type Random, seededRandom } from "@skein/base";
import { type DatabaseServer, startMariadb, startMysql } from "@skein/servers";
import { repeatCommand, seeds } from "@skein/sim";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { emptyTableFilter } from "../../config/subtask-config.ts";
import { plainStart, testSubtask } from "../../testing/subtask.ts";
import { openUnit } from "../../worker/open-unit.ts";
import { createCopyUnit } from "../copy-unit.ts";
import { never, rowsOf, world } from "../testing/fixture.ts";

const clubs = 60;
const members = 3000;

/** `a` and `b` are two schemas. */
function setUp(a: string, b: string): string {
  const numbers = (count: number) => Array.from({ length: count }, (_, index) => index + 1);
  return `CREATE DATABASE ${a}; CREATE DATABASE ${b};
    CREATE TABLE ${a}.club (id INT PRIMARY KEY, name VARCHAR(20));
    CREATE TABLE ${a}.member (id INT PRIMARY KEY, club INT, v VARCHAR(100), FOREIGN KEY (club) REFERENCES ${a}.club (id) ON DELETE CASCADE ON UPDATE CASCADE);
    CREATE TABLE ${b}.fee (id INT PRIMARY KEY, member INT NULL, FOREIGN KEY (member) REFERENCES ${a}.member (id) ON DELETE SET NULL);
    CREATE TABLE ${a}.branch (id INT PRIMARY KEY, above INT NULL, FOREIGN KEY (above) REFERENCES ${a}.branch (id) ON DELETE CASCADE);
    CREATE TABLE ${a}.other (id INT PRIMARY KEY, v INT);
    CREATE TABLE ${a}.mark (id INT PRIMARY KEY, n INT);
    INSERT INTO ${a}.club SELECT n, CONCAT('club ', n) FROM (${numbers(clubs)
      .map((n) => `SELECT ${n} AS n`)
      .join(" UNION ALL ")}) s;
    INSERT INTO ${a}.member VALUES ${numbers(members)
      .map((n) => `(${n}, ${1 + (n % clubs)}, REPEAT('x', 90))`)
      .join()};
    INSERT INTO ${b}.fee SELECT id, id FROM ${a}.member;
    INSERT INTO ${a}.branch VALUES ${numbers(500)
      .map((n) => `(${n}, ${n < 4 ? "NULL" : Math.floor(n / 4)})`)
      .join()};
    INSERT INTO ${a}.other SELECT id, id FROM ${a}.member`;
}

function statement(random: Random, a: string): string {
  const club = random.between(1, clubs);
  const other = random.between(1, clubs);
  switch (random.below(5)) {
    case 0:
      return `DELETE FROM ${a}.club WHERE id = ${club}`;
    case 1: // its number is another one's from now on
      return `START TRANSACTION; DELETE FROM ${a}.club WHERE id = ${club}; UPDATE IGNORE ${a}.club SET id = ${club} WHERE id = ${other}; COMMIT`;
    case 2:
      return `UPDATE IGNORE ${a}.club SET id = ${random.between(1, 2 * clubs)} WHERE id = ${club}`;
    case 3:
      return `START TRANSACTION; DELETE FROM ${a}.branch WHERE id = ${random.between(1, 500)}; INSERT IGNORE INTO ${a}.branch VALUES (${random.between(1, 500)}, NULL); COMMIT`;
    default:
      return `INSERT IGNORE INTO ${a}.club VALUES (${club}, 'new'); INSERT IGNORE INTO ${a}.member VALUES (${random.between(1, 2 * members)}, ${club}, 'new')`;
  }
}

describe.each([
  ["MariaDB", startMariadb, {}, { fixed: 4, fresh: 2 }],
  ["MySQL 8", startMysql, { release: "mysql-8" }, { fixed: 1, fresh: 0.5 }],
] as const)("from %s", (name, startSource, release, counts) => {
  let source: DatabaseServer;
  let target: DatabaseServer;
  beforeAll(async () => {
    [source, target] = await Promise.all([startSource(world, { gtid: true, ...release }), startMariadb(world)]);
  });
  afterAll(() => Promise.all([source[Symbol.asyncDispose](), target[Symbol.asyncDispose]()]));

  test.each(seeds(counts))("rows that foreign keys take along are the same on both sides, seed %i", async (seed) => {
    const random = seededRandom(seed, name);
    const [a, b] = [`j${seed}`, `j${seed}b`];
    await source.sql(setUp(a, b));
    const config = testSubtask(source, target, {
      name: a,
      mode: "all",
      serverId: 100 + (seed % 100_000),
      blockAllowList: { ...emptyTableFilter, doDbs: [a, b] },
    });
    await using copy = createCopyUnit(world, config, { worker: "w1", chunkBytes: 20_000 });
    const copied = new AbortController();
    const copying = copy.run(never).finally(() => copied.abort());
    for (let written = 0; !copied.signal.aborted || written < 20; written++) await source.sql(statement(random, a));
    await copying;
    await using sync = await openUnit("sync", {
      world,
      config,
      start: plainStart,
      worker: "w1",
      signal: never,
      flagsUsed: async () => {},
      streamId: async () => config.serverId,
    });
    const running = sync.run(never);
    await source.sql(`INSERT INTO ${a}.mark VALUES (1, 1)`);
    const isThere = async () => (await target.sql(`SELECT * FROM ${a}.mark`)).length > 0;
    const ended = running.then(() => "ended");
    while (!(await isThere()) && (await Promise.race([ended, world.clock.sleep(20)])) !== "ended");
    await sync.stop(60_000);
    await running;
    for (const table of [`${a}.club`, `${a}.member`, `${b}.fee`, `${a}.branch`, `${a}.other`]) {
      const hint = `${table}: ${repeatCommand(seed, "packages/migration/src/copy/rows/joined-tables.integration.test.ts")}`;
      expect(await rowsOf(target, table), hint).toEqual(await rowsOf(source, table));
    }
    await source.sql(`SET foreign_key_checks = 0; DROP DATABASE ${a}; DROP DATABASE ${b}`);
  });
});
