/** Generated schema changes of a parent and its child, which the schemas `s1` and `s2` run at their own pace between changes of rows. */
import type { Random } from "@skein/base";
import type { DatabaseServer } from "@skein/servers";

export const rolloutTables = `CREATE TABLE t (id INT PRIMARY KEY, a INT DEFAULT 1, b INT NOT NULL DEFAULT 2, KEY k (a));
  CREATE TABLE u (id INT PRIMARY KEY, p INT, a INT, KEY (p))`;

const statementCount = 14;

export async function runRandomRollout(server: DatabaseServer, random: Random): Promise<void> {
  const plan = randomPlan(random);
  const done = [0, 0];
  const lead = random.pick([0.5, 0.8, 1]);
  // Both shards refuse the same schema changes, since no row is in the way of one.
  const attempt = (shard: number, sql: string) => server.sql(sql, { database: `s${shard + 1}` }).catch(() => []);
  for (let id = 1; id <= 2 * plan.length; id++) {
    const shard = done[1] === plan.length || (done[0] !== plan.length && random.chance(lead)) ? 0 : 1;
    const at = done[shard] as number;
    done[shard] = at + 1;
    await attempt(shard, plan[at] as string);
    const writer = random.below(2);
    await attempt(writer, `INSERT t (id) VALUES (${id}); INSERT u (id, p) VALUES (${id}, ${id})`);
    await attempt(writer, `UPDATE t SET ${random.pick(["a", "b", `c${random.below(at + 1)}`])} = ${id} ORDER BY id DESC LIMIT 1`);
    if (random.chance(0.3)) await attempt(writer, "REPLACE t (id) SELECT MIN(id) FROM t");
  }
}

function randomPlan(random: Random): string[] {
  const columns = ["a", "b"];
  let earlier = [...columns];
  const column = () => random.pick(earlier);
  const fresh = () => columns[columns.push(`c${columns.length - 2}`) - 1];
  const key = () => random.pick(["k", "l"]);
  const type = () =>
    `${random.pick(["INT", "BIGINT", "DECIMAL(22,2)", "VARCHAR(30)"])} ${random.pick(["", "DEFAULT 3", "DEFAULT 4 COMMENT 'x'"])} ${random.pick(["", "", "AFTER id"])}`;
  const clauses = [
    () => `ADD ${fresh()} ${type()}`,
    () => `ADD ${fresh()} INT NOT NULL ${random.pick(["", "DEFAULT 5"])}`,
    () => `MODIFY ${column()} ${type()}`,
    () => `ALTER ${column()} SET DEFAULT ${random.below(3)}`,
    () => `RENAME COLUMN ${column()} TO ${fresh()}`,
    () => `DROP ${column()}`,
    () => `ADD KEY ${key()} (${column()}${random.pick(["", ", id"])})`,
    () => `DROP KEY ${key()}`,
  ];
  const ofChild = [
    "ADD CONSTRAINT f FOREIGN KEY (p) REFERENCES t (id) ON DELETE CASCADE",
    "ADD CONSTRAINT f FOREIGN KEY (p) REFERENCES t (id) ON DELETE SET NULL",
    "DROP FOREIGN KEY f",
    "CHANGE a b INT",
  ];
  return Array.from({ length: statementCount }, () => {
    earlier = [...columns];
    if (random.chance(0.25)) return `ALTER TABLE u ${random.pick(ofChild)}`;
    return `ALTER TABLE t ${Array.from({ length: random.pick([1, 1, 2]) }, () => random.pick(clauses)()).join(", ")}`;
  });
}
