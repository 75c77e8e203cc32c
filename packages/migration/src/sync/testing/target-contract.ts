/** The contract of the target, as far as replication of rows uses it; run on a real server and in memory. */
import type { Connection } from "@skein/mysql";
import { expect, test } from "vitest";
import { createCheckpointStore } from "../../target/checkpoint-store.ts";
import type { Target } from "../../target/target.ts";
import { duplicateIn } from "../../target/target-errors.ts";

/**
 * A server with empty tables: `s.t (id, u, n)`, whose keys are `id` and `u`, and `s.k (a, b)`, which has none. `s.c (id, parent)` refers
 * to `t` with CASCADE, and `s.g (id, parent)` to `c` with SET NULL.
 */
export interface TargetBench extends AsyncDisposable {
  /** Another worker's target, which has not taken over yet. */
  open(): Promise<Target>;
  /** Sorted, each as `1,NULL,2`. */
  rows(table: "t" | "k" | "c" | "g"): Promise<string[]>;
  /** The next COMMIT takes effect, but its answer is lost. */
  loseAnswer(): void;
}

const put = (values: string, verb = "INSERT") => `${verb} INTO \`s\`.\`t\` (\`id\`,\`u\`,\`n\`) VALUES ${values}`;
const add = (values: string) => `INSERT INTO \`s\`.\`k\` (\`a\`,\`b\`) VALUES ${values}`;
const at = (offset: number) => ({ file: "bin.000001", offset, gtidSet: null });
const fenced = { code: 36101 };
const outcomeUnknown = { code: 10003 };

/** A statement on the rows (1,1,0), (2,2,0) and (3,NULL,0), the count in its answer, and the rows after it. */
const effects: readonly (readonly [sql: string, count: number, rows: string])[] = [
  [put("(4,NULL,1),(5,5,1)"), 2, "1,1,0 2,2,0 3,NULL,0 4,NULL,1 5,5,1"],
  [put("(1,2,9)", "REPLACE"), 3, "1,2,9 3,NULL,0"],
  [`${put("(1,7,9),(4,4,9)")} ON DUPLICATE KEY UPDATE \`n\`=VALUES(\`n\`)`, 3, "1,1,9 2,2,0 3,NULL,0 4,4,9"],
  [`${put("(2,1,9)")} ON DUPLICATE KEY UPDATE \`n\`=VALUES(\`n\`)`, 2, "1,1,0 2,2,9 3,NULL,0"],
  [`${put("(1,1,0)")} ON DUPLICATE KEY UPDATE \`n\`=VALUES(\`n\`)`, 1, "1,1,0 2,2,0 3,NULL,0"],
  ["UPDATE `s`.`t` SET `id`=4,`u`=NULL WHERE `id` = 1 LIMIT 1", 1, "2,2,0 3,NULL,0 4,NULL,0"],
  ["UPDATE `s`.`t` SET `n`=0 WHERE `id` = 1 LIMIT 1", 1, "1,1,0 2,2,0 3,NULL,0"],
  ["UPDATE `s`.`t` SET `n`=1 WHERE `id` = 9 LIMIT 1", 0, "1,1,0 2,2,0 3,NULL,0"],
  ["DELETE FROM `s`.`t` WHERE `id` IN (1,3,9)", 2, "2,2,0"],
  ["DELETE FROM `s`.`t` WHERE (`id`,`u`) IN ((1,1),(2,1),(3,NULL))", 1, "2,2,0 3,NULL,0"],
  ["DELETE FROM `s`.`t` WHERE (`u` IS NULL OR `u` = 2) AND `n` IS NOT NULL", 2, "1,1,0"],
  ["DELETE FROM `s`.`t` WHERE `u` = NULL", 0, "1,1,0 2,2,0 3,NULL,0"],
];

export function targetContract(open: () => Promise<TargetBench>): void {
  const check = (name: string, body: (target: Target, bench: TargetBench) => Promise<void>) =>
    test(name, async () => {
      await using bench = await open();
      await using target = await bench.open();
      await target.takeOver();
      await body(target, bench);
    });

  check("statements change and count the rows that they should", async (target, bench) => {
    for (const [sql, count, rows] of effects) {
      await target.transaction(["DELETE FROM `s`.`t` WHERE `id` IS NOT NULL", put("(1,1,0),(2,2,0),(3,NULL,0)")]);
      let heard: number | undefined;
      const results = await target.transaction([sql], { onResults: ([first]) => void (heard = first?.affectedRows) });
      expect([results.map(({ affectedRows }) => affectedRows), heard], sql).toEqual([[count], count]);
      expect((await bench.rows("t")).join(" "), sql).toBe(rows);
    }
  });

  check("foreign keys cascade and refuse only while they are checked", async (target, bench) => {
    const checked = (sql: string) => target.transaction(["SET foreign_key_checks = 1", sql, "SET foreign_key_checks = 0"]);
    const children = async () => `${(await bench.rows("c")).join(" ")} / ${(await bench.rows("g")).join(" ")}`;
    const putInto = (table: string) => `INSERT INTO s.${table} (id,parent) VALUES (1,1),(2,2),(3,3)`;
    await target.transaction([putInto("g"), putInto("c"), put("(1,1,0),(2,2,0),(3,3,0)"), "DELETE FROM s.t WHERE id = 3"]);
    expect(await children()).toBe("1,1 2,2 3,3 / 1,1 2,2 3,3");
    await checked("DELETE FROM s.t WHERE id = 1");
    await checked("UPDATE s.t SET id=7 WHERE id = 2 LIMIT 1");
    await checked("UPDATE s.c SET id=8 WHERE id = 2 LIMIT 1");
    await expect(checked("UPDATE s.c SET parent=9 WHERE id = 8 LIMIT 1")).rejects.toMatchObject({ cause: { errno: 1452 } });
    expect(await children()).toBe("3,3 8,7 / 1,NULL 2,NULL 3,3");
  });

  check("a duplicate key undoes the whole transaction", async (target, bench) => {
    await target.transaction([put("(1,1,0),(2,2,0)")]);
    for (const sql of [
      put("(1,5,0)"),
      put("(5,5,0),(6,1,0)"),
      "UPDATE `s`.`t` SET `u`=2 WHERE `id` = 1 LIMIT 1",
      `${put("(1,2,0)")} ON DUPLICATE KEY UPDATE \`u\`=VALUES(\`u\`)`,
    ]) {
      const statements = [add("(1,1)"), sql];
      for (const run of [() => target.transaction(statements), () => target.transactionWith((session) => session.executeAll(statements))]) {
        const error = await run().catch((thrown: unknown) => thrown);
        expect(error, sql).toMatchObject({ code: 10006 });
        expect(duplicateIn(error), sql).not.toBeNull();
      }
    }
    expect([await bench.rows("t"), await bench.rows("k")]).toEqual([["1,1,0", "2,2,0"], []]);
  });

  check("the caller's own error undoes the transaction", async (target, bench) => {
    const error = new Error("not this one");
    const refuse = () => Promise.reject(error);
    await expect(target.transaction([add("(1,1)")], { beforeCommit: refuse })).rejects.toBe(error);
    await expect(target.transactionWith((session) => session.executeAll([add("(1,1)")]).then(refuse))).rejects.toBe(error);
    expect(await bench.rows("k")).toEqual([]);
  });

  check("a table without a key is searched in the order of its inserts", async (target, bench) => {
    const firstMatches = "WHERE IF(`a` IN (1,2),1,0) LIMIT 2";
    const answers = await target.transactionWith(async (session) => {
      await session.executeAll([add("(2,NULL),(3,3),(1,1),(1,1),(1,1)")]);
      const first = await session.query(`SELECT \`a\`,\`b\` FROM \`s\`.\`k\` USE INDEX () ${firstMatches} FOR UPDATE`);
      const [removal] = await session.executeAll([`DELETE FROM \`s\`.\`k\` ${firstMatches}`]);
      const copies = await session.query("SELECT MIN(`a`),MIN(`b`),COUNT(*) FROM `s`.`k` WHERE `a` = 1 GROUP BY `a`,`b` FOR UPDATE");
      return [...first.rows, removal?.affectedRows, ...copies.rows];
    });
    expect(answers).toEqual([["2", null], ["1", "1"], 2, ["1", "1", "2"]]);
    expect(await bench.rows("k")).toEqual(["1,1", "1,1", "3,3"]);
  });

  test("only the last target that took over can write", async () => {
    await using bench = await open();
    await using old = await bench.open();
    await using fresh = await bench.open();
    await expect(old.transaction([add("(0,0)")])).rejects.toMatchObject(fenced);
    expect([old.epoch, await old.takeOver(), await fresh.takeOver(), old.epoch, fresh.epoch]).toEqual([0, 1, 2, 1, 2]);
    await expect(old.transaction([add("(1,1)")])).rejects.toMatchObject(fenced);
    await expect(old.transactionWith((session) => session.executeAll([add("(1,1)")]))).rejects.toMatchObject(fenced);
    await fresh.transaction([add("(2,2)")]);
    expect(await bench.rows("k")).toEqual(["2,2"]);
  });

  for (const way of ["transaction", "transactionWith"] as const)
    check(`${way} settles a COMMIT without an answer as its options say`, async (target, bench) => {
      const run = (values: string, options = {}): Promise<unknown> => {
        bench.loseAnswer();
        return way === "transaction"
          ? target.transaction([add(values)], options)
          : target.transactionWith((session) => session.executeAll([add(values)]), options);
      };
      await expect(run("(1,1)")).rejects.toMatchObject(outcomeUnknown);
      // The result went with the connection.
      expect(await run("(2,2)", { wasApplied: async () => true })).toBeUndefined();
      await run("(3,3)", { wasApplied: async () => false });
      await run("(4,4)", { repeat: () => [add("(5,5)")] });
      expect(await bench.rows("k")).toEqual(["1,1", "2,2", "3,3", "3,3", "4,4", way === "transaction" ? "5,5" : "4,4"]);
    });

  check("every way to read sees what was committed", async (target) => {
    const store = createCheckpointStore(target, "mariadb", "server-1");
    await store.load();
    await store.save({ position: at(10), horizon: null }, []);
    const sql =
      "SELECT binlog_name, binlog_pos, exit_safe_binlog_pos FROM `dm_meta`.`task_syncer_checkpoint` WHERE `is_global` = 1 LOCK IN SHARE MODE";
    const { signal } = new AbortController();
    const answers = [
      await target.query(sql, signal),
      await target.queryTable(sql, signal),
      await target.readTables((connection) => connection.query(sql, signal), signal),
    ];
    for (const { rows } of answers) expect(rows.map((row) => row.slice(0, 2))).toEqual([["bin.000001", "10"]]);
  });

  check("the next owner reads the checkpoint as it was written", async (target, bench) => {
    const store = createCheckpointStore(target, "mariadb", "server-1");
    expect(await store.load()).toEqual({ global: null, tables: [] });
    const place = {
      schema: "s",
      table: "k",
      position: at(30),
      rowsEvent: 2,
      gtid: "0-1-7",
      changes: 3,
      tableInfo: `{"a":"it's \\"é\\","}`,
    };
    const others = ["z", "a"].map((table) => store.tableStatement({ ...place, table }));
    await store.save({ position: at(10), horizon: null }, [store.tableStatement(place), ...others]);
    await store.save({ position: at(20), horizon: at(90) }, [store.removeTableStatement("s", "z")]);

    const asked = [{ position: at(20) }, { position: at(10) }, place, { ...place, rowsEvent: 1 }, { ...place, table: "z" }];
    let recorded: boolean[] = [];
    const wasApplied = async (session: Connection) => {
      recorded = await Promise.all(asked.map((one) => store.isRecorded(session, one)));
      return true;
    };
    bench.loseAnswer();
    await target.transaction([], { wasApplied });
    expect(recorded).toEqual([true, false, true, false, false]);

    await using next = await bench.open();
    expect(await createCheckpointStore(next, "mariadb").load()).toEqual({
      global: { position: at(20), horizon: at(90), server: "server-1" },
      tables: [{ ...place, table: "a" }, place],
    });
  });
}
