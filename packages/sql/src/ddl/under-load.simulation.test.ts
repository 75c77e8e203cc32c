/** Random schema changes on three servers while clients move money, and servers freeze and die. */
import type { Random } from "@skein/base";
import { seeds } from "@skein/sim";
import { expect, test } from "vitest";
import { errnoOf, leaseMs, type SimulatedServer, simulate } from "./testing/simulated-servers.ts";

const accountCount = 20;
const retryable = [0, 1062, 1205, 1213, 1412, 8028, 9007];
/** Each pair does and undoes a change. */
const changes = [
  ["ADD KEY by_balance (balance)", "DROP KEY by_balance"],
  ["ADD UNIQUE by_tag (tag, id)", "DROP KEY by_tag"],
  ["ADD UNIQUE by_serial (serial)", "DROP KEY by_serial"],
  ["ADD extra INT NOT NULL DEFAULT 4 FIRST, ADD KEY (extra, tag)", "DROP KEY extra, DROP extra"],
  ["ADD twice INT AS (balance * 2), ADD KEY (twice)", "DROP twice"],
  ["MODIFY balance DECIMAL(12, 0)", "MODIFY balance INT"],
  ["MODIFY tag VARCHAR(20) NOT NULL", "MODIFY tag VARCHAR(9)"],
  ["DROP PRIMARY KEY, ADD UNIQUE by_id (id)", "DROP KEY by_id, ADD PRIMARY KEY (id)"],
];

function randomWrite(random: Random): string {
  const [from, to, spare] = [random.below(accountCount), random.below(accountCount), 100 + random.below(10)];
  return random.pick([
    `BEGIN ${random.pick(["OPTIMISTIC", "PESSIMISTIC"])}; UPDATE t SET balance = balance - 7 WHERE id = ${from};
      UPDATE t SET balance = balance + 7 WHERE id = ${to}; COMMIT`,
    `UPDATE t SET tag = '${random.pick(["a", "A", "b"])}', serial = ${random.u32()} WHERE id = ${from}`,
    `INSERT INTO t (id, balance, tag) VALUES (${spare}, 0, 'spare')`,
    `DELETE FROM t WHERE id = ${spare}`,
  ]);
}

test.each(seeds({ fixed: 1, fresh: 0.4 }))("every read and every index stays right, seed %i", (seed) =>
  simulate(seed, async ({ start, world: { random, clock } }) => {
    const steady = await start();
    const rows = Array.from({ length: accountCount }, (_, id) => `(${id}, 100, 'a', ${id})`).join();
    await steady.session.execute(
      `CREATE TABLE t (id INT PRIMARY KEY, balance INT, tag VARCHAR(9), serial BIGINT); INSERT INTO t VALUES ${rows}`,
    );
    const [totals, errnos] = [new Set<unknown>(), new Set<number>()];
    const dead = new Set<SimulatedServer>();
    const runClient = async (server: SimulatedServer) => {
      const session = await server.database.connect();
      const record = async (work: Promise<unknown>) => {
        const errno = await errnoOf(work).catch(() => -1);
        if (!dead.has(server)) errnos.add(errno);
      };
      while (!dead.has(server)) {
        await record(session.execute(randomWrite(random)));
        const condition = random.pick(["balance BETWEEN -99999 AND 99999", "tag IN ('a', 'b')", "serial >= 0"]);
        await record(session.query(`ROLLBACK; SELECT SUM(balance) FROM t WHERE ${condition}`).then(([row]) => totals.add(row?.[0])));
        await clock.sleep(random.below(40));
      }
    };
    const withClients = (server: SimulatedServer) => {
      void Promise.all([runClient(server), runClient(server)]);
      return server;
    };
    withClients(steady);
    withClients(await start());
    let victim = withClients(await start());
    const applied = new Set<string[]>();
    for (let round = 0; round < 12; round++) {
      const change = random.pick(changes);
      const sql = `ALTER TABLE t ${change[applied.has(change) ? 1 : 0]}`;
      if (!applied.delete(change)) applied.add(change);
      const fault = random.pick(["none", "none", "none", "freeze", "kill"]);
      const altering = (fault === "kill" ? steady : random.pick([steady, victim])).session.execute(sql);
      await clock.sleep(random.below(150));
      if (fault === "freeze") await clock.sleep(random.between(leaseMs / 2, leaseMs * 2)).then(victim.link.freeze());
      if (fault === "kill") {
        dead.add(victim);
        await victim.link.kill();
        victim = withClients(await start());
      }
      await altering;
      await steady.session.execute("ADMIN CHECK TABLE t");
    }
    expect([...totals]).toEqual([String(accountCount * 100)]);
    expect([...errnos].filter((errno) => !retryable.includes(errno))).toEqual([]);
  }),
);
