/**
 * One statement that changes 65,536 rows of a table without a key, compared with the same statement on a table with a primary key. A run
 * lasts from the start of replication until the statement is applied, and ends with a comparison of both tables.
 */
import { join } from "node:path";
import type { BenchCase, BenchContext, Benchmark } from "@skein/cli";
import { type DatabaseServer, startMariadb } from "@skein/servers";
import { catchUp, checkEqual, positionOf } from "./support/catch-up.ts";
import { durableSettings } from "./support/replica.ts";

const rowsChanged = 65_536;

const actions = ["INSERT", "UPDATE", "DELETE"] as const;

interface Change {
  readonly action: (typeof actions)[number];
  readonly rows: number;
  readonly distinctRows: number;
  readonly hasKey: boolean;
}

export const benchmark: Benchmark = {
  name: "keyless",
  describe: "INSERT, UPDATE and DELETE of 65,536 rows in a table without a key, compared with a table with a primary key.",
  async prepare({ world, folder, scale }) {
    await using starting = new AsyncDisposableStack();
    const source = starting.use(await startMariadb(world, { dataFolder: join(folder, "source") }));
    const target = starting.use(await startMariadb(world, { dataFolder: join(folder, "target"), settings: durableSettings }));
    const rows = Math.ceil(rowsChanged * scale);
    const cases = [1, 4, 512].flatMap((copies) =>
      actions.map((action): BenchCase => {
        const run = (hasKey: boolean) => (context: BenchContext) =>
          replicate(context, source, target, { action, rows, hasKey, distinctRows: hasKey ? rows : Math.ceil(rows / copies) });
        return {
          name: `${action}, ${copies === 1 ? "distinct rows" : `${copies} copies of each row`}`,
          metrics: [{ name: "time", unit: "ms", better: "lower" }],
          contenders: [
            { name: "no key", isOurs: true, runsHere: true, run: run(false) },
            { name: "primary key", isOurs: false, runsHere: true, run: run(true) },
          ],
          goals: { "primary key": { must: 0.5 } },
          limits: { "longest turn": { must: 100 } },
        };
      }),
    );
    const servers = starting.move();
    return { facts: { server: source.version, rows }, cases, [Symbol.asyncDispose]: () => servers.disposeAsync() };
  },
};

async function replicate(context: BenchContext, source: DatabaseServer, target: DatabaseServer, change: Change): Promise<{ time: number }> {
  const { action, rows, distinctRows, hasKey } = change;
  const statements = {
    // Copies of a row lie far apart, so that every batch removes only some of them.
    INSERT: `INSERT INTO b.t SELECT n, n % 97, IF(n % 10, MD5(n), NULL), '2025-01-01' + INTERVAL n SECOND
      FROM (SELECT seq % ${distinctRows} n FROM b.seq_1_to_${rows}) numbers`,
    UPDATE: "UPDATE b.t SET amount = amount + 1",
    DELETE: "DELETE FROM b.t WHERE amount >= 0",
  };
  const setup = `DROP DATABASE IF EXISTS dm_meta; CREATE OR REPLACE DATABASE b;
    CREATE TABLE b.t (id INT ${hasKey ? "PRIMARY KEY" : ""}, amount INT, note VARCHAR(40), at DATETIME);
    ${action === "INSERT" ? "" : statements.INSERT}`;
  await Promise.all([source.sql(setup), target.sql(setup)]);
  const from = await positionOf(context.world, source);
  await source.sql(statements[action]);
  const { seconds } = await catchUp(context, source, target, { from, to: await positionOf(context.world, source) });
  await checkEqual(source, target, "b.t");
  return { time: seconds * 1000 };
}
