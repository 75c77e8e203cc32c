/**
 * Four shards on three sources, one of them MySQL, run generated schema changes in a random order between their writes, while masters
 * and workers are killed. In the end the merged table equals the shards, and the target's own binlog shows each change once.
 */
import { type Random, seededRandom } from "@skein/base";
import { startMysql } from "@skein/servers";
import { repeatCommand, seeds } from "@skein/sim";
import { afterAll, beforeAll, expect, test } from "vitest";
import { addsDropsAndAdds, firstColumns, type PlannedChange, randomChanges, startColumns } from "./testing/random-changes.ts";
import { type ShardCluster, startShardCluster } from "./testing/shard-cluster.ts";

let cluster: ShardCluster;

beforeAll(async () => {
  cluster = await startShardCluster({ workerCount: 4, startThird: startMysql });
}, 300_000);
afterAll(() => cluster[Symbol.asyncDispose]());

const changeCount = 6;

class Shard {
  readonly source: string;
  readonly name: string;
  passed = 0;
  readonly #firstId: number;
  #rows = 0;

  constructor(source: string, table: string, number: number) {
    this.source = source;
    this.name = `shop.${table}`;
    this.#firstId = number * 1_000_000;
  }

  writes(plan: readonly PlannedChange[], random: Random): string {
    const columns = [...(plan[this.passed - 1]?.columns ?? startColumns).keys()];
    const insert = () => `(${this.#firstId + this.#rows++}, ${columns.map(() => random.below(1000)).join(", ")})`;
    const some = () => `id = ${this.#firstId + random.below(this.#rows)}`;
    const column = random.pick(columns);
    return `INSERT INTO ${this.name} (id, ${columns.join(", ")}) VALUES ${Array.from({ length: 5 }, insert).join(", ")};
      UPDATE ${this.name} SET ${column} = ${column} + 1 WHERE ${some()} OR ${some()}; DELETE FROM ${this.name} WHERE ${some()}`;
  }
}

function planFor(random: Random): PlannedChange[] {
  const plan = randomChanges(random, changeCount);
  return addsDropsAndAdds(plan) ? planFor(random) : plan;
}

const cases = seeds({ fixed: 2, fresh: 0.5 }).flatMap((seed) => ["pessimistic", "optimistic"].map((mode) => ({ seed, mode })));

test.each(cases)(
  "$mode, seed $seed",
  async ({ seed, mode }) => {
    const random = seededRandom(seed).fork(mode);
    const plan = planFor(random);
    const command = `SKEIN_SEEDS_FACTOR=2 ${repeatCommand(seed, "packages/migration/src/shard/crash.long")}`;
    const story = `${plan.map(({ clause }) => clause).join("; ")}\n${command}`;
    const shards = [new Shard("a", "t1", 1), new Shard("a", "t2", 2), new Shard("b", "t1", 3), new Shard("c", "t1", 4)];
    // Without a key, a row that is applied twice stays twice.
    const columns = seed % 2 === 0 ? firstColumns.replace(" PRIMARY KEY", "") : firstColumns;
    await cluster.reset();
    for (const shard of shards)
      await cluster.server(shard.source).sql(`CREATE TABLE ${shard.name} (${columns}); ${shard.writes(plan, random)}`);
    await cluster.startTask({ sources: ["a", "b", "c"], lines: `shard-mode: ${mode}` });
    await cluster.catchUp();
    await cluster.target.sql("FLUSH BINARY LOGS");

    for (let open = shards; open.length > 0; open = shards.filter(({ passed }) => passed < changeCount)) {
      const shard = random.pick(open);
      await cluster.server(shard.source).sql(`ALTER TABLE ${shard.name} ${plan[shard.passed++]?.clause}`);
      for (const each of shards) await cluster.server(each.source).sql(each.writes(plan, random));
      if (!random.chance(0.2)) continue;
      const victim = random.pick([...cluster.masters, ...cluster.workers]);
      victim.child.kill("SIGKILL");
      await victim.child.exited;
      victim.restart();
      await cluster.untilRunning(3);
    }

    const names = ["id", ...[...(plan.at(-1)?.columns.keys() ?? [])].sort()];
    const rowsOf = (source: string, table: string) => cluster.server(source).sql(`SELECT ${names.join(", ")} FROM ${table} ORDER BY id`);
    const expected = (await Promise.all(shards.map(({ source, name }) => rowsOf(source, name)))).flat();
    const isSynced = async () => {
      const statuses = await cluster.statuses();
      if (statuses.filter(([, { sync }]) => sync?.["synced"] === true).length === 3) return true;
      throw new Error(`${story}\n${JSON.stringify(statuses.map(([, { result, detail }]) => [result, detail?.blockers]))}`);
    };
    await cluster.catchUp();
    await cluster.until("all sources are synced", isSynced, 120_000);
    await cluster.catchUp();
    expect(await rowsOf("target", "merged.t"), story).toEqual(expected);
    expect((await cluster.target.sql("SHOW COLUMNS FROM merged.t")).length, story).toBe(names.length);
    expect(await cluster.dmctl(["shard-ddl-lock"]), story).toContain("no DDL lock exists");
    const [log] = await cluster.target.sql("SHOW MASTER STATUS");
    const alters = (await cluster.target.sql(`SHOW BINLOG EVENTS IN '${log?.["File"]}'`)).filter(({ Info }) =>
      /^(?:use .*?; )?ALTER TABLE/.test(Info ?? ""),
    );
    // In optimistic mode, what is dropped before another shard has added it comes and goes again for that shard.
    if (mode === "pessimistic" || !story.includes("DROP"))
      expect(alters, `${story}\n${alters.map(({ Info }) => Info).join("\n")}`).toHaveLength(changeCount);
  },
  600_000,
);
