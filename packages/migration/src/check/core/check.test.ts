import { parseCreateTable } from "@skein/mysql";
import { describe, expect, test } from "vitest";
import { lackingForCopy } from "./copy-privileges.ts";
import { parseGrants } from "./grants.ts";
import { type CheckResult, detailOf, passedText, reportOf } from "./report.ts";
import { autoIncrementProblems, hasRowKey, shardProblems, tableProblems, targetProblems } from "./structure.ts";
import { newerSourceError, refuseOldSource } from "./tested-versions.ts";

describe("grants", () => {
  test("MariaDB's newer names count as the older ones", () => {
    const grants = parseGrants([
      "GRANT SELECT, RELOAD, BINLOG MONITOR, REPLICATION SLAVE ON *.* TO `repl1`@`%` IDENTIFIED BY PASSWORD '*0E3F627084AC4D30F4C5CE29E94187DCD60A7F21'",
    ]);
    expect(["SELECT", "RELOAD", "REPLICATION CLIENT", "REPLICATION SLAVE"].map((name) => grants.has(name))).toEqual([
      true,
      true,
      true,
      true,
    ]);
    expect(grants.has("PROCESS")).toBe(false);
    expect(parseGrants(["GRANT REPLICATION SLAVE ADMIN ON *.* TO `a`@`%`"]).has("REPLICATION SLAVE")).toBe(false);
  });

  test("privileges on schemas and tables do not reach further; patterns of schemas do", () => {
    const grants = parseGrants([
      "GRANT USAGE ON *.* TO `a`@`%`",
      "GRANT SELECT, LOCK TABLES ON `shop\\_1`.* TO `a`@`%`",
      "GRANT SELECT ON `log%`.* TO `a`@`%`",
      "GRANT SELECT (`id`, `name`), INSERT ON `hr`.`people` TO `a`@`%`",
      "GRANT EXECUTE ON PROCEDURE `hr`.`p` TO `a`@`%`",
      "GRANT `role`@`%` TO `a`@`%`",
      "SET DEFAULT ROLE `r` FOR `a`@`%`",
    ]);
    expect(grants.has("SELECT")).toBe(false);
    expect(grants.has("SELECT", "shop_1", "t")).toBe(true);
    expect(grants.has("SELECT", "shopx1", "t")).toBe(false);
    expect(grants.has("SELECT", "log2024", "t")).toBe(true);
    expect(grants.has("SELECT", "hr", "people")).toBe(false);
    expect(grants.has("INSERT", "hr", "people")).toBe(true);
    expect(grants.has("INSERT", "hr")).toBe(false);
  });

  test("a grant on a schema's name hides the patterns of the same grantee", () => {
    const grants = parseGrants([
      "GRANT RELOAD ON *.* TO `a`@`%`",
      "GRANT SELECT, TRIGGER ON `shop%`.* TO `a`@`%`",
      "GRANT LOCK TABLES ON `shop\\_1`.* TO `a`@`%`",
      "GRANT INSERT ON `shop2`.`t` TO `a`@`%`",
      "GRANT EVENT ON `shop3`.* TO `role`",
    ]);
    expect(["shop_1", "shop2", "shop3"].map((schema) => grants.has("TRIGGER", schema))).toEqual([false, true, true]);
    expect(["LOCK TABLES", "RELOAD"].map((name) => grants.has(name, "shop_1"))).toEqual([true, true]);
  });

  test("ALL PRIVILEGES is everything; a partial revoke takes a schema out", () => {
    const all = parseGrants([
      "GRANT ALL PRIVILEGES ON *.* TO `root`@`localhost` WITH GRANT OPTION",
      "REVOKE SELECT ON `secret`.* FROM `root`@`localhost`",
    ]);
    expect(all.has("REPLICATION SLAVE")).toBe(true);
    expect(all.has("SELECT", "shop", "t")).toBe(true);
    expect(all.has("SELECT", "secret", "t")).toBe(false);
  });
});

describe("the copy", () => {
  const tables = (sql: string) => [{ schema: "s", table: "t", definition: parseCreateTable(sql, { schema: "s", flavor: "mysql" }) }];
  const plain = tables("CREATE TABLE t (id int PRIMARY KEY)");
  const cascading = tables("CREATE TABLE t (id int PRIMARY KEY, p int, FOREIGN KEY (p) REFERENCES q (id) ON DELETE CASCADE)");
  const keyless = tables("CREATE TABLE t (id int)");
  const facts = { flavor: "mysql", consistency: null, logsCascades: false } as const;
  const reload = ["lack of RELOAD global (*.*) privilege; "];

  test.each([
    ["chunks need no lock", "SELECT, PROCESS", { tables: plain }, []],
    [
      "without RELOAD, MySQL has to show what is about to commit",
      "SELECT",
      { tables: plain },
      ["lack of PROCESS global (*.*) privilege; "],
    ],
    ["MariaDB reports the positions of snapshots", "SELECT", { flavor: "mariadb", tables: keyless }, []],
    ["a table without a key", "SELECT, PROCESS", { tables: keyless }, reload],
    ["a table that another one's changes are carried into", "SELECT, PROCESS", { tables: cascading }, reload],
    ["carried changes are in the log", "SELECT, PROCESS", { tables: cascading, logsCascades: true }, []],
    ["LOCK TABLES is as good", "SELECT, PROCESS, LOCK TABLES", { tables: cascading }, []],
    ["FLUSH_TABLES is as good", "SELECT, FLUSH_TABLES", { tables: keyless }, []],
    ["a snapshot of all is asked for", "SELECT, PROCESS", { tables: plain, consistency: "snapshot" }, reload],
    ["no lock is asked for", "SELECT, PROCESS", { tables: keyless, consistency: "none" }, []],
  ] as const)("%s", (_, privileges, change, lacking) => {
    expect(lackingForCopy(parseGrants([`GRANT ${privileges} ON *.* TO a`]), { ...facts, ...change })).toEqual(lacking);
  });
});

describe("structures", () => {
  const table = (sql: string, schema = "shop") => parseCreateTable(sql, { schema, flavor: "mariadb" });
  const plain = table(
    "CREATE TABLE `t` (`id` int NOT NULL AUTO_INCREMENT, `v` varchar(10) DEFAULT NULL, PRIMARY KEY (`id`)) DEFAULT CHARSET=utf8mb4",
  );
  const target = { schema: "shop", table: "t" };

  test("a row key is a primary key, or a unique key without NULL and prefixes", () => {
    expect(hasRowKey(plain)).toBe(true);
    expect(hasRowKey(table("CREATE TABLE t (a int NOT NULL, UNIQUE KEY k (a))"))).toBe(true);
    expect(hasRowKey(table("CREATE TABLE t (a int DEFAULT NULL, UNIQUE KEY k (a))"))).toBe(false);
    expect(hasRowKey(table("CREATE TABLE t (a varchar(99) NOT NULL, UNIQUE KEY k (a(5)))"))).toBe(false);
    expect(tableProblems(table("CREATE TABLE nopk (a int)"), new Set())).toEqual([
      { severity: "warn", short_error: "table `shop`.`nopk` primary/unique key does not exist" },
    ]);
  });

  test("charsets that the target does not know are reported", () => {
    const gb = table("CREATE TABLE t (a varchar(9) NOT NULL PRIMARY KEY) DEFAULT CHARSET=gb18030");
    expect(tableProblems(gb, new Set(["utf8mb4"]))[0]?.short_error).toContain("gb18030");
    expect(tableProblems(gb, new Set(["gb18030"]))).toEqual([]);
    const child = table("CREATE TABLE child (id int PRIMARY KEY, CONSTRAINT up FOREIGN KEY (id) REFERENCES parent (id))");
    expect(tableProblems(child, new Set())).toEqual([]);
    expect(tableProblems(child, new Set(), true)[0]?.short_error).toContain("Foreign Key up");
  });

  test("what is in the target already is compared", () => {
    expect(targetProblems(plain, plain, target, [])).toEqual([]);
    expect(targetProblems(plain, null, target, [])).toEqual([]);
    const text = (collation: string) => table(`CREATE TABLE t (s varchar(9) COLLATE utf8mb4_${collation})`);
    expect(targetProblems(text("0900_ai_ci"), text("uca1400_nopad_ai_ci"), target, [])).toEqual([]);
    expect(targetProblems(text("0900_ai_ci"), text("general_ci"), target, [])).toHaveLength(1);
    const narrow = table("CREATE TABLE t (id int NOT NULL, w int NOT NULL, KEY (id)) DEFAULT CHARSET=utf8mb4");
    expect(targetProblems(plain, narrow, target, []).map(({ severity, short_error }) => `${severity}: ${short_error}`)).toEqual([
      "warn: column `v` of `shop`.`t` is not in the target's `shop`.`t`",
      "warn: column `w` of the target's `shop`.`t` has no default, and is not in `shop`.`t`",
      "warn: key (id) of `shop`.`t` is not a primary/unique key of the target's `shop`.`t`",
    ]);
    const latin = table("CREATE TABLE t (id int NOT NULL PRIMARY KEY, v varchar(10)) DEFAULT CHARSET=latin1");
    expect(targetProblems(plain, latin, target, [])[0]?.short_error).toContain("charset");
    const documents = parseCreateTable("CREATE TABLE t (j json)", { flavor: "mysql", schema: "shop" });
    expect(targetProblems(documents, table("CREATE TABLE t (j longtext COLLATE utf8mb4_bin)"), target, [])).toEqual([]);
    const padded = table("CREATE TABLE t (id bigint NOT NULL PRIMARY KEY, v char(10)) DEFAULT CHARSET=utf8mb4");
    expect(targetProblems(plain, padded, target, []).map(({ short_error }) => short_error)).toEqual([
      "column `v`: varchar 10 of `shop`.`t` is char 10 in the target's `shop`.`t`, which may change values",
    ]);
  });

  test("columns that routes extract must be there, and hold strings", () => {
    expect(targetProblems(plain, null, target, ["c"])[0]).toMatchObject({ severity: "fail" });
    expect(targetProblems(plain, plain, target, ["c"])[0]?.short_error).toContain("lacks the extracted column `c`");
    const wide = table("CREATE TABLE t (id int NOT NULL, v varchar(10), c int, PRIMARY KEY (id, c)) DEFAULT CHARSET=utf8mb4");
    expect(targetProblems(plain, wide, target, ["c"])[0]?.short_error).toContain("not a string");
    expect(targetProblems(plain, plain, target, ["V"])).toMatchObject([
      { severity: "fail", short_error: expect.stringMatching(/`V` of its own/) },
    ]);
  });

  test("tables that are merged must be alike, or joinable", () => {
    const more = table(
      "CREATE TABLE t2 (id int(20) NOT NULL AUTO_INCREMENT, v varchar(10), w int, PRIMARY KEY (id)) DEFAULT CHARSET=utf8mb4",
    );
    const other = table("CREATE TABLE t3 (id varchar(5) NOT NULL, v varchar(10), PRIMARY KEY (id)) DEFAULT CHARSET=utf8mb4");
    expect(shardProblems([plain, plain], "pessimistic")).toEqual([]);
    expect(shardProblems([plain, more], "pessimistic")[0]?.short_error).toBe("column length mismatch (self: 2 vs other: 3)");
    expect(shardProblems([plain, more], "optimistic")).toEqual([]);
    expect(shardProblems([plain, other], "optimistic")[0]?.short_error).toContain("`id` cannot be joined");
    const withType = (type: string) => table(`CREATE TABLE t (id int NOT NULL PRIMARY KEY, p ${type})`);
    expect(shardProblems([withType("int"), withType("point")], "optimistic")[0]?.short_error).toContain("`p` cannot be joined");
    const mysqlYear = parseCreateTable("CREATE TABLE t (id int NOT NULL PRIMARY KEY, p year)", { schema: "shop", flavor: "mysql" });
    expect(shardProblems([mysqlYear, withType("year")], "pessimistic")).toEqual([]);
    expect(shardProblems([mysqlYear, withType("year(2)")], "pessimistic")).toHaveLength(1);
    expect(autoIncrementProblems([plain, more])).toHaveLength(2);
    expect(autoIncrementProblems([plain])).toEqual([]);
  });
});

describe("the report", () => {
  const result = (id: number, state: CheckResult["state"]): CheckResult => ({ id, name: `n${id}`, desc: "d", state });
  const results = [result(0, "success"), result(1, "warn"), result(2, "fail"), result(3, "warn")];

  test("counts all, lists what is not a success, and cuts the lists", () => {
    const report = reportOf(results, { errorsMax: 10, warningsMax: 1 });
    expect(report.results.map(({ id }) => id)).toEqual([2, 1]);
    expect(report.summary).toEqual({ passed: false, total: 4, successful: 1, failed: 1, warning: 2 });
    expect(reportOf(results, { errorsMax: 0, warningsMax: 0 }).results).toEqual([]);
  });

  test("prints the forms that scripts know", () => {
    expect(passedText(reportOf([], { errorsMax: 1, warningsMax: 1 }))).toBe("");
    expect(passedText(reportOf([result(0, "success")], { errorsMax: 1, warningsMax: 1 }))).toBe("pre-check is passed. ");
    const warned = reportOf([result(0, "warn")], { errorsMax: 1, warningsMax: 1 });
    expect(passedText(warned)).toMatch(
      /^fail to check synchronization configuration with type: no errors but some warnings\n {4}\tdetail: \{\n\t\t"results": \[/,
    );
    expect(detailOf(warned).endsWith("\n\t}")).toBe(true);
  });
});

test.each([
  ["mysql", "5.7.44-log", "old"],
  ["mysql", "8.0.15", "supported"],
  ["mysql", "9.7.4-2", "supported"],
  ["mysql", "26.7.0", "new"],
  ["mariadb", "10.6.4-MariaDB", "old"],
  ["mariadb", "10.11.19-MariaDB-0+deb12u1", "supported"],
  ["mariadb", "11.8.9-MariaDB", "supported"],
  ["mariadb", "12.0.1-MariaDB", "new"],
] as const)("as a source, %s %s is %s", (flavor, serverVersion, verdict) => {
  const source = { flavor, serverVersion, isTiDB: false };
  if (verdict === "old") expect(() => refuseOldSource(source)).toThrow(/26100/);
  else refuseOldSource(source);
  expect(newerSourceError(source)?.code).toBe(verdict === "new" ? 26100 : undefined);
});
