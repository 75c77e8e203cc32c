import { ddlEventTypes, parseStatement } from "@skein/mysql";
import { describe, expect, test } from "vitest";
import { emptyTableFilter, type RouteRule } from "../../config/subtask-config.ts";
import { createEventFilter, unknownEvents } from "./event-filter.ts";
import { compilePattern, PatternError, safeRegExp } from "./name-pattern.ts";
import { createRouter } from "./router.ts";
import { createTableFilter } from "./table-filter.ts";

describe("name patterns", () => {
  test.each(["z[9-0]", "z[Z-a]"])("%s has a range that is backwards when case is ignored", (pattern) => {
    expect(() => compilePattern(pattern, false)).toThrow(PatternError);
  });

  test.each([
    ["shop", "shop", true],
    ["shop", "Shop", true],
    ["İller", "iller", true],
    ["?ller", "İller", true],
    ["ΟΔΟΣ", "οδοσ", true],
    ["ΟΔΟΣ", "οδος", true],
    ["ΟΔΟΣ*", "ΟΔΟΣΑ", true],
    ["straße", "STRAẞE", true],
    ["shop*", "shop_1", true],
    ["shop*", "shop", true],
    ["sho?", "shop", true],
    ["sho?", "sho", false],
    ["t_[0-4]", "t_3", true],
    ["t_[!0-4]", "t_3", false],
    ["t_[!0-4]", "t_9", true],
    ["a.b", "axb", false],
    ["~^ord_\\d+$", "ord_12", true],
    ["~^ord_\\d+$", "ord_x", false],
    ["~ord", "my_ORDERS", true],
  ])("%s on %s", (pattern, name, expected) => {
    expect(compilePattern(pattern, false).matches(name)).toBe(expected);
  });

  test("matching can be case-sensitive", () => {
    expect(compilePattern("Shop*", true).matches("shop_1")).toBe(false);
  });

  test.each([
    ["a*b", "`*` is allowed only at the end"],
    ["~(?=x)y", "look-around and back references are not supported"],
    ["~(?<!x)y", "look-around and back references are not supported"],
    ["~(a)\\1", "look-around and back references are not supported"],
    [`~${"a".repeat(2000)}`, "over the limit of 1024"],
    ["~[", "missing closing ]"],
  ])("%s is refused", (pattern, problem) => {
    expect(() => compilePattern(pattern, false)).toThrow(PatternError);
    expect(() => compilePattern(pattern, false)).toThrow(problem);
  });

  test("a regular expression takes time in proportion to the name, whatever it repeats", () => {
    const name = "a".repeat(200);
    for (const pattern of ["~^(a+)+$", "~^(a|a)*$", "~^(.*)*(.*)*(.*)*x$", "~^([a-z]+){20}$"])
      expect(compilePattern(pattern, false).matches(`${name}!`)).toBe(false);
    expect(compilePattern("~^(a+)+$", false).matches(name)).toBe(true);
    expect(safeRegExp("(x+x+)+y").test("x".repeat(50_000))).toBe(false);
  });

  test("regular expressions have the syntax of RE2, and characters by number in both ways", () => {
    expect(compilePattern("~(?i)^ORD", true).matches("ord_1")).toBe(true);
    expect(compilePattern("~^[\\u4e00-\\u9fff]+$", false).matches("订单")).toBe(true);
    expect(compilePattern("~^caf\\x{e9}$", false).matches("CAFÉ")).toBe(true);
    expect(safeRegExp("^(\\w+)-(x)?").exec("shop-1")).toEqual(["shop-", "shop", null]);
  });
});

describe("block-allow list", () => {
  const filter = (rules: Partial<typeof emptyTableFilter>) =>
    createTableFilter({ ...emptyTableFilter, ...rules }, { caseSensitive: false });

  test("do-dbs comes before ignore-dbs, do-tables before ignore-tables", () => {
    const both = filter({
      doDbs: ["shop*"],
      ignoreDbs: ["shop_1"],
      doTables: [{ schema: "shop*", table: "ord_*" }],
      ignoreTables: [{ schema: "shop*", table: "ord_1" }],
    });
    expect(both.schemaAllowed("shop_1")).toBe(true);
    expect(both.schemaAllowed("other")).toBe(false);
    expect(both.tableAllowed("shop_1", "ord_1")).toBe(true);
    expect(both.tableAllowed("shop_1", "cust")).toBe(false);
  });

  test("a schema in which no table can be allowed is left out", () => {
    const doTables = [{ schema: "shop*", table: "ord" }];
    for (const only of [filter({ doTables }), filter({ doTables, doDbs: ["shop_1", "reports"] })])
      expect(["shop_1", "reports"].map((schema) => only.schemaAllowed(schema))).toEqual([true, false]);
    const ignoring = (table: string) => filter({ ignoreTables: [{ schema: "reports", table }] }).schemaAllowed("reports");
    expect(["", "*", "log*"].map(ignoring)).toEqual([false, false, true]);
  });

  test("an entry without a table name is the whole schema; no list is everything but system schemas", () => {
    expect(filter({ doTables: [{ schema: "a", table: "" }] }).tableAllowed("a", "x")).toBe(true);
    expect(filter({ ignoreTables: [{ schema: "a", table: "log_*" }] }).tableAllowed("a", "log_1")).toBe(false);
    expect(filter({}).tableAllowed("a", "x")).toBe(true);
    expect(filter({ doDbs: ["*"] }).schemaAllowed("MySQL")).toBe(false);
  });
});

describe("routes", () => {
  const rule = (part: Partial<RouteRule>): RouteRule => ({
    schemaPattern: "",
    tablePattern: "",
    targetSchema: "",
    targetTable: "",
    extractTable: null,
    extractSchema: null,
    extractSource: null,
    ...part,
  });
  const router = (...rules: RouteRule[]) => createRouter(rules, { caseSensitive: false, sourceId: "replica-01" });

  test("a table rule beats a schema rule; a missing target table keeps the name", () => {
    const routes = router(
      rule({ schemaPattern: "shop*", targetSchema: "shop" }),
      rule({ schemaPattern: "shop*", tablePattern: "ord_*", targetSchema: "shop", targetTable: "ord" }),
    );
    expect(routes.route("shop_1", "ord_7")).toEqual({ schema: "shop", table: "ord", extracted: [] });
    expect(routes.route("shop_1", "cust")).toEqual({ schema: "shop", table: "cust", extracted: [] });
    expect(routes.route("other", "t")).toEqual({ schema: "other", table: "t", extracted: [] });
    expect(routes.routeSchema("shop_2")).toBe("shop");
  });

  test("a table rule does not route its schema", () => {
    const routes = router(rule({ schemaPattern: "shop*", tablePattern: "ord_*", targetSchema: "all", targetTable: "ord" }));
    expect(routes.routeSchema("shop_1")).toBe("shop_1");
    expect(["ord", "cust"].map((table) => routes.mayFill("shop_1", { schema: "all", table }))).toEqual([true, false]);
  });

  test("two table rules on one table are 40080", () => {
    const routes = router(
      rule({ schemaPattern: "a", tablePattern: "t*", targetSchema: "x" }),
      rule({ schemaPattern: "a", tablePattern: "t1", targetSchema: "y" }),
    );
    expect(() => routes.route("a", "t1")).toThrow("[code=40080:");
  });

  test("extracts columns from table, schema and source", () => {
    const routes = router(
      rule({
        schemaPattern: "shop*",
        tablePattern: "ord_*",
        targetSchema: "shop",
        targetTable: "ord",
        extractTable: { regexp: "ord_(.*)", column: "c_table" },
        extractSchema: { regexp: "shop_(.*)", column: "c_schema" },
        extractSource: { regexp: "replica-(\\d+)", column: "c_source" },
      }),
    );
    expect(routes.route("shop_2", "ord_7").extracted).toEqual([
      { column: "c_table", value: "7" },
      { column: "c_schema", value: "2" },
      { column: "c_source", value: "01" },
    ]);
  });
});

describe("event filters", () => {
  const filter = (...rules: Parameters<typeof createEventFilter>[0]) => createEventFilter(rules, { caseSensitive: false });
  const rule = { schemaPattern: "shop", tablePattern: "*", events: [] as string[], sqlPatterns: [] as string[], action: "Ignore" as const };

  test("Ignore beats Error beats Do", () => {
    const rules = filter(
      { ...rule, events: ["all dml"], action: "Do" },
      { ...rule, events: ["delete"] },
      { ...rule, events: ["update", "delete"], action: "Error" },
    );
    expect(rules.decide({ schema: "shop", table: "t", eventType: "insert" })).toBe("do");
    expect(rules.decide({ schema: "shop", table: "t", eventType: "update" })).toBe("error");
    expect(rules.decide({ schema: "shop", table: "t", eventType: "delete" })).toBe("ignore");
    expect(rules.decide({ schema: "shop", table: "t", eventType: "drop table" })).toBe("ignore"); // Do rules allow nothing else
    expect(rules.decide({ schema: "other", table: "t", eventType: "delete" })).toBe("do");
  });

  test("SQL patterns see statements only, without regard to case", () => {
    const rules = filter({ ...rule, sqlPatterns: ["^drop\\s+table"] });
    expect(rules.decide({ schema: "shop", table: "t", eventType: "drop table", sql: "DROP  TABLE t" })).toBe("ignore");
    expect(rules.decide({ schema: "shop", table: "t", eventType: "delete" })).toBe("do");
  });

  test("a statement is looked at as a whole, by all of its names", () => {
    const alter = { schema: "shop", table: "t", eventTypes: ["alter table", "add column"], sql: "ALTER TABLE t ADD COLUMN a int" };
    const onlyAlter = filter({ ...rule, events: ["alter table"], action: "Do" });
    expect(onlyAlter.decideStatement(alter).decision).toBe("do");
    expect(onlyAlter.decideStatement({ ...alter, eventTypes: ["drop table"] }).decision).toBe("ignore");
    expect(filter({ ...rule, events: ["add column"], action: "Do" }).decideStatement(alter).decision).toBe("do");
    const errors = filter({ ...rule, events: ["add column"], action: "Error" });
    expect(errors.decideStatement(alter)).toEqual({ decision: "error", eventType: "add column" });
  });

  test("a Do rule that names nothing excludes nothing", () => {
    expect(filter({ ...rule, action: "Do" }).decide({ schema: "shop", table: "t", eventType: "insert" })).toBe("do");
  });

  test("a Do rule with events and SQL patterns takes the statements that both name", () => {
    const rules = filter({ ...rule, events: ["create table", "insert"], sqlPatterns: ["engine"], action: "Do" });
    const create = { schema: "shop", table: "t", eventType: "create table" };
    expect(rules.decide({ ...create, sql: "CREATE TABLE t (a int) ENGINE=InnoDB" })).toBe("do");
    expect(rules.decide({ ...create, sql: "CREATE TABLE t (a int)" })).toBe("ignore");
    expect(rules.decide({ ...create, eventType: "insert" })).toBe("do");
  });

  test("groups and aliases", () => {
    const rules = filter({ ...rule, events: ["incompatible ddl changes", "Drop Schema"] });
    expect(rules.decide({ schema: "shop", table: "t", eventType: "drop column" })).toBe("ignore");
    expect(rules.decide({ schema: "shop", table: "", eventType: "drop database" })).toBe("ignore");
    expect(unknownEvents(["all dml", "eat table"])).toEqual(["eat table"]);
  });
});

test.each([
  ["/* app=shop */ truncate table a", "ignore"],
  ["\n-- nightly\n# job\n/* a *//* b\n */TRUNCATE TABLE a", "ignore"],
  ["/*!40000 TRUNCATE TABLE a */", "ignore"],
  ["set statement lock_wait_timeout=5 for TRUNCATE TABLE a", "ignore"],
  ["/* TRUNCATE TABLE a */ ALTER TABLE a FORCE", "do"],
])("an anchored pattern looks behind the comments of %j", (sql, decision) => {
  const rule = { schemaPattern: "", tablePattern: "", events: [], sqlPatterns: ["^TRUNCATE\\s+TABLE"], action: "Ignore" as const };
  expect(createEventFilter([rule], { caseSensitive: false }).decide({ schema: "s", table: "a", eventType: "", sql })).toBe(decision);
});

test.each([
  ["^TRUNCATE TABLE audit_", "TRUNCATE TABLE `shop`.`audit_1`", "ignore"],
  ["^ALTER TABLE audit_1 DROP COLUMN note$", "ALTER TABLE `shop`.`audit_1` DROP COLUMN `note`", "ignore"],
  ["^ALTER TABLE `audit_1`", "ALTER TABLE `shop`.`audit_1` FORCE", "ignore"],
  ["^DROP TABLE shop.audit_1$", "DROP TABLE `orders`,`audit_1` /* generated by server */", "ignore"],
  ["^DROP TABLE `\\w+`\\.`audit", "DROP TABLE `audit_1` /* generated by server */", "ignore"],
  ["^DROP TABLE `orders`", "DROP TABLE `orders`,`audit_1` /* generated by server */", "do"],
  ["^DROP TABLE.*_archive", "DROP TABLE `audit_1`,`a,_archive` /* generated by server */", "do"],
  ["^DROP TABLE.*shop", "DROP TABLE IF EXISTS `orders`,`shop`.`audit_1` /* generated by server */", "ignore"],
  ["^DROP TABLE.*rate", "DROP TABLE `audit_1` /* generated by server */", "do"],
  ["^DROP TABLE `audit_1` .+", "DROP TABLE `audit_1` /* generated by server */", "ignore"],
  ["generated by server", "DROP TABLE `audit_1` /* generated by server */", "ignore"],
  ["^TRUNCATE\\s+TABLE\\s+audit", "TRUNCATE TABLE\n\tshop.audit_1", "ignore"],
  ["^TRUNCATE TABLE audit_1$", "TRUNCATE -- it's old\n TABLE `shop` . `audit_1` /*application:Shop*/", "ignore"],
  ["^TRUNCATE TABLE `audit_1`", "TRUNCATE TABLE SHOP.`audit_1`", "ignore"],
  ["^TRUNCATE TABLE audit_1$", "TRUNCATE TABLE audit_1; -- nightly", "ignore"],
  ["^TRUNCATE TABLE audit_1$", "/*!40000 TRUNCATE TABLE `audit_1`*/", "ignore"],
  ["^TRUNCATE TABLE shop\\.audit_1", "TRUNCATE TABLE audit_1", "ignore"],
  ["^ALTER TABLE `audit_1` DROP", "alter table audit_1 drop note", "ignore"],
  ["^TRUNCATE [^a]", "TRUNCATE audit_1", "do"],
  ["^TRUNCATE TABLE shop", "TRUNCATE TABLE audit_1", "do"],
  ["COMMENT 'a b'", "ALTER TABLE audit_1 COMMENT 'a /* */ b'", "do"],
  ["^DROP TABLE orders", "DROP TABLE `orders`,`audit_1` /* generated by server */", "do"],
  ["^DROP TABLE shop", "DROP TABLE `audit_1` /* generated by server */", "do"],
  ["^DROP TABLE IF EXISTS", "DROP TABLE `audit_1` /* generated by server */", "do"],
  ["^TRUNCATE TABLE audit_", "TRUNCATE TABLE other.audit_1", "do"],
])("for shop.audit_1, the pattern %s decides on %s: %s", (pattern, sql, decision) => {
  const rule = { schemaPattern: "", tablePattern: "", events: [], sqlPatterns: [pattern], action: "Ignore" as const };
  const filter = createEventFilter([rule], { caseSensitive: false });
  expect(filter.decide({ schema: "shop", table: "audit_1", eventType: "", sql })).toBe(decision);
});

describe("the groups of events", () => {
  const taken = (group: string, sql: string) => {
    const rule = { schemaPattern: "", tablePattern: "", events: [group], sqlPatterns: [], action: "Ignore" as const };
    const eventTypes = ddlEventTypes(parseStatement(sql, { flavor: "mariadb" }));
    expect(unknownEvents(eventTypes)).toEqual([]);
    return (
      createEventFilter([rule], { caseSensitive: false }).decideStatement({ schema: "s", table: "t", eventTypes, sql }).decision ===
      "ignore"
    );
  };

  test.each([
    "DROP DATABASE s",
    "DROP TABLE t",
    "TRUNCATE TABLE t",
    "RENAME TABLE t TO u",
    "ALTER TABLE t RENAME TO u",
    "DROP INDEX i ON t",
    "ALTER TABLE t DROP INDEX i",
    "ALTER TABLE t DROP PRIMARY KEY",
    "ALTER TABLE t DROP COLUMN c",
    "ALTER TABLE t MODIFY COLUMN c int",
    "ALTER TABLE t CHANGE COLUMN c d int",
    "ALTER TABLE t RENAME COLUMN c TO d",
    "ALTER TABLE t RENAME INDEX i TO j",
    "ALTER TABLE t ALTER COLUMN c DROP DEFAULT",
    "ALTER TABLE t ADD CONSTRAINT k CHECK (c > 0)",
    "ALTER TABLE t CONVERT TO CHARACTER SET utf8mb4",
    "ALTER TABLE t ENGINE = MyISAM",
    "ALTER TABLE t DROP PARTITION p",
    "ALTER TABLE t TRUNCATE PARTITION p",
    "ALTER TABLE t COALESCE PARTITION 1",
    "ALTER TABLE t REBUILD PARTITION p",
    "ALTER TABLE t EXCHANGE PARTITION p WITH TABLE u",
    "ALTER TABLE t REORGANIZE PARTITION p INTO (PARTITION q VALUES LESS THAN (9))",
  ])("%s is an incompatible change", (sql) => {
    expect([taken("incompatible ddl changes", sql), taken("all ddl", sql), taken("all", sql)]).toEqual([true, true, true]);
    expect([taken("all dml", sql), taken("none", sql)]).toEqual([false, false]);
  });

  test.each([
    "CREATE DATABASE s",
    "ALTER DATABASE s CHARACTER SET utf8mb4",
    "CREATE TABLE t (a int)",
    "CREATE TABLE t LIKE u",
    "CREATE INDEX i ON t (a)",
    "CREATE VIEW v AS SELECT 1",
    "DROP VIEW v",
    "ALTER TABLE t ADD COLUMN c int",
    "ALTER TABLE t ADD PRIMARY KEY (a)",
    "ALTER TABLE t ADD UNIQUE KEY u (a)",
    "ALTER TABLE t ADD FOREIGN KEY (a) REFERENCES u (a)",
    "ALTER TABLE t DROP FOREIGN KEY f",
    "ALTER TABLE t COMMENT = 'x'",
    "ALTER TABLE t AUTO_INCREMENT = 5",
    "ALTER TABLE t ADD PARTITION (PARTITION p VALUES LESS THAN (9))",
    "ALTER TABLE t PARTITION BY HASH (a) PARTITIONS 4",
    "ALTER TABLE t REMOVE PARTITIONING",
  ])("%s is compatible", (sql) => {
    expect([taken("incompatible ddl changes", sql), taken("all ddl", sql), taken("all", sql)]).toEqual([false, true, true]);
  });
});

test("a pattern finds a table that the statement spells with a capital İ", () => {
  const rule = { schemaPattern: "", tablePattern: "", events: [], sqlPatterns: ["^TRUNCATE TABLE il$"], action: "Ignore" as const };
  const event = { schema: "s", table: "il", eventType: "", sql: "TRUNCATE TABLE İL" } as const;
  expect(createEventFilter([rule], { caseSensitive: false }).decide(event)).toBe("ignore");
});
