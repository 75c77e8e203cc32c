/** Key ranges go back in time or vanish, as after an unsafe recovery. */
import { indexSpace, type KeySpace, metaSpace, prefixRange, recordSpace } from "@skein/expression";
import { expect, test } from "vitest";
import { backupSpace } from "../catalog/catalog-store.ts";
import { errnoOf, leaseMs, simulate } from "../ddl/testing/simulated-servers.ts";
import type { Engine } from "../engine/engine.ts";
import type { Transaction } from "../engine/storage.ts";
import { transact } from "../engine/transact.ts";
import type { TestSession } from "../testing/open-database.ts";

const catalogKeys = `${metaSpace}catalog/`;

/** Returns a function that puts the keys back as they are now. */
async function remember({ storage }: Engine, space: KeySpace): Promise<() => Promise<void>> {
  const read = async (transaction: Transaction) => {
    const all = [];
    for await (const pairs of transaction.snapshot().pairs(prefixRange(space))) all.push(...pairs);
    return all;
  };
  const saved = await transact(storage, read);
  return () =>
    transact(storage, async (transaction) => {
      for (const { key } of await read(transaction)) transaction.delete(key);
      for (const { key, value } of saved) transaction.put(key, value);
    });
}

async function idOf(session: TestSession, table: string): Promise<number> {
  return Number((await session.query(`SELECT tidb_table_id FROM information_schema.tables WHERE table_name = '${table}'`))[0]);
}

const shapes = ["PRIMARY KEY (id), KEY k (v)", "PRIMARY KEY (id), UNIQUE k (v)", "PRIMARY KEY (n, id), UNIQUE k (v, n(1))", "KEY k (v)"];

test.each(
  shapes.flatMap((keys) => [
    [keys, "rows"],
    [keys, "entries"],
  ]),
)("%s is repaired after its %s went back in time", (keys, part) =>
  simulate(1, async ({ start, engine }) => {
    const { session } = await start();
    await session.execute(`CREATE TABLE t (id INT, v CHAR(5), n CHAR(5) DEFAULT 'n', ${keys});
      INSERT INTO t (id, v) VALUES (1, 'a'), (2, 'b'), (3, 'c'), (4, NULL), (5, 'e')`);
    const id = await idOf(session, "t");
    const checksums = [await session.query("ADMIN CHECKSUM TABLE t")];
    const rewind = await remember(engine, part === "rows" ? recordSpace(id) : indexSpace(id, 1));
    await session.execute(`UPDATE t SET v = 'A' WHERE id = 1; UPDATE t SET v = 'x' WHERE id = 2;
      DELETE FROM t WHERE id = 3; INSERT INTO t (id, v) VALUES (6, 'c')`);
    checksums.push(await session.query("ADMIN CHECKSUM TABLE t"));
    expect(checksums[0]).not.toEqual(checksums[1]);
    await rewind();

    expect(await errnoOf(session.execute("ADMIN CHECK TABLE t"))).toBe(8223);
    expect(await session.query("ADMIN RECOVER INDEX t k")).toEqual([["3", "5"]]);
    expect(await errnoOf(session.execute("ADMIN CHECK INDEX t k"))).toBe(8223);
    expect(await session.query("ADMIN CLEANUP INDEX t k")).toEqual([[keys?.includes("UNIQUE") ? "1" : "2"]]);
    expect(await session.query("ADMIN CHECK TABLE t; ADMIN CHECKSUM TABLE t")).toEqual(checksums[part === "rows" ? 0 : 1]);
    expect(await session.query("ADMIN RECOVER INDEX t k")).toEqual([["0", "5"]]);
    expect(await session.query("ADMIN CLEANUP INDEX t k")).toEqual([["0"]]);
  }),
);

test.each([
  ["entries", "UPDATE t SET v = 7 WHERE id = 2500", 'handle: 2500, index-values:"" != record-values:"7"'],
  ["entries", "UPDATE t SET v = IF(id = 1, 9998, 9999) WHERE id IN (1, 2)", 'handle: 1, index-values:"" != record-values:"9998"'],
  ["entries", "DELETE FROM t WHERE id = 1", 'handle: 1, index-values:"9999" != record-values:""'],
  ["rows", "INSERT INTO t VALUES (9000, 7)", 'handle: 9000, index-values:"7" != record-values:""'],
  ["entries", "DELETE FROM t", 'handle: 3000, index-values:"7000" != record-values:""'],
])("a table of several batches whose %s lack `%s` is caught", (part, change, finding) =>
  simulate(1, async ({ start, engine }) => {
    const { session } = await start();
    const rows = Array.from({ length: 3000 }, (_, at) => `(${at + 1}, ${9999 - at})`);
    await session.execute(
      `CREATE TABLE t (id INT PRIMARY KEY, v INT, KEY (v)); INSERT INTO t VALUES ${rows.join(", ")}; ADMIN CHECK TABLE t`,
    );
    const id = await idOf(session, "t");
    const rewind = await remember(engine, part === "rows" ? recordSpace(id) : indexSpace(id, 1));
    await session.execute(change);
    await rewind();
    await expect(session.execute("ADMIN CHECK TABLE t")).rejects.toThrow(finding);
  }),
);

test("rows that share a unique value are named, and neither is deleted", () =>
  simulate(1, async ({ start, engine }) => {
    const { session } = await start();
    await session.execute("CREATE TABLE t (id INT PRIMARY KEY, v INT UNIQUE)");
    const lose = await remember(engine, indexSpace(await idOf(session, "t"), 1));
    await session.execute("INSERT INTO t VALUES (1, 7)");
    await lose();
    await expect(session.execute("INSERT INTO t VALUES (2, 7); ADMIN CHECK TABLE t")).rejects.toThrow(
      'table: t, index: v, handle: 1, index-values:"" != record-values:"7". Run ADMIN RECOVER INDEX `test`.`t` `v`',
    );
    const { rows, warnings } = await session.execute("ADMIN RECOVER INDEX t v");
    expect(rows).toEqual([["0", "2"]]);
    expect(warnings).toMatchObject([{ errno: 1062, message: expect.stringContaining("handles 2 and 1") }]);
    await session.execute("DELETE FROM t WHERE id = 2; ADMIN RECOVER INDEX t v; ADMIN CHECK TABLE t");
  }));

test.each([
  ["lost", "keeps running"],
  ["lost", "restarts"],
  ["rewound", "keeps running"],
  ["rewound", "restarts"],
])("a catalog that was %s is restored by a server that %s", (damage, fate) =>
  simulate(1, async ({ start, engine, world, logged }) => {
    const lose = await remember(engine, catalogKeys);
    const first = await start();
    await first.session.execute("CREATE TABLE t (id SERIAL, v INT); CREATE TABLE dropped (id INT); CREATE TABLE emptied (id INT)");
    const rewind = await remember(engine, catalogKeys);
    await first.session.execute(`INSERT INTO t (v) VALUES (5); ALTER TABLE t ADD w INT DEFAULT 6, ADD KEY (v); DROP TABLE dropped;
      TRUNCATE emptied; CREATE DATABASE shop; CREATE VIEW shop.latest AS SELECT * FROM t`);
    const listTables = "SELECT table_schema, table_name, tidb_table_id FROM information_schema.tables WHERE tidb_table_id > 0";
    const tables = await first.session.query(listTables);
    if (fate === "restarts") await first.link.kill();
    await (damage === "lost" ? lose() : rewind());
    await world.clock.sleep(leaseMs);

    const { session } = fate === "restarts" ? await start() : first;
    expect(await session.query(listTables)).toEqual(tables);
    expect(logged.join()).toMatch(/restored a lost catalog entry.*shop\.latest/);
    await session.execute("INSERT INTO t (v) VALUES (7); ADMIN CHECK TABLE t; CREATE TABLE fresh (id INT)");
    expect((await session.query("SELECT * FROM shop.latest ORDER BY id")).join(" ")).toBe("1,5,6 2,7,6");
    expect(await idOf(session, "fresh")).toBeGreaterThan(await idOf(session, "latest"));
  }),
);

test.each([
  ["nothing else", "1.0 2.0"],
  ["the job's backup", "1 2"],
  ["the copied rows", "1 2"],
])("a table survives a copy during which the catalog and %s are lost", (alsoLost, expected) =>
  simulate(1, async ({ start, engine, until }) => {
    const lose = await remember(engine, catalogKeys);
    const first = await start();
    await first.session.execute("CREATE TABLE t (v INT); INSERT INTO t VALUES (1), (2)");
    const jobId = (await idOf(first.session, "t")) + 1;
    const died = Promise.withResolvers<void>();
    first.link.onStep = (point) => (point === "ddl:batch" ? died.resolve(first.link.kill()) : undefined);
    await Promise.race([died.promise, first.session.execute("ALTER TABLE t MODIFY v DECIMAL(3, 1)")]);
    await lose();
    if (alsoLost !== "nothing else")
      await engine.storage.dropSpaces([alsoLost === "the copied rows" ? recordSpace(jobId + 1) : backupSpace(jobId)]);
    const { session } = await start();
    await until(async () => (await session.query("ADMIN SHOW DDL JOBS 0")).length === 0);
    expect((await session.query("UPDATE t SET v = v; SELECT v FROM t")).join(" ")).toBe(expected);
  }),
);

test("a table whose definition is lost together with its backup is named, and its id is not reused", () =>
  simulate(1, async ({ start, engine, logged }) => {
    const lose = await remember(engine, catalogKeys);
    const first = await start();
    await first.session.execute("CREATE TABLE t (id INT); INSERT INTO t VALUES (1)");
    const id = await idOf(first.session, "t");
    await first.link.kill();
    await Promise.all([lose(), engine.storage.dropSpaces([backupSpace(id)])]);
    const { session } = await start();
    expect(logged.join()).toMatch(new RegExp(`its definition is lost.*id=${id}`));
    expect(await session.query("CREATE TABLE t (id INT); SELECT * FROM t")).toEqual([]);
  }));
