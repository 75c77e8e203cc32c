import { parseCreateTable, type ServerFlavor } from "@skein/mysql";
import { expect, test } from "vitest";
import { withoutExtracted } from "../../extracted/core/columns.ts";
import { createRouter } from "../../filter/core/router.ts";
import { crossShardCascades, definitionDifferences } from "./definition-differences.ts";

function differences([source, ours]: readonly [ServerFlavor, string], [target, theirs]: readonly [ServerFlavor, string]): string[] {
  const parse = (flavor: ServerFlavor, text: string) => parseCreateTable(`CREATE TABLE t ${text}`, { flavor, schema: "s" });
  return definitionDifferences(parse(source, `${ours} COLLATE=latin1_bin`), parse(target, `${theirs} COLLATE=latin1_bin`), {
    source,
    target,
  });
}

test.each([
  ["(a int(11) DEFAULT 1, b uuid DEFAULT NULL)", "(a int DEFAULT '1', b char(36) DEFAULT NULL)"],
  ["(a text DEFAULT 'x', b date DEFAULT curdate())", "(a text DEFAULT (_utf8mb4'x'), b date DEFAULT (curdate()))"],
  ["(a longtext COLLATE utf8mb4_bin DEFAULT NULL CHECK (json_valid(`a`)))", "(a json DEFAULT NULL)"],
  ["(a char(1) COLLATE utf8mb4_uca1400_ai_ci NOT NULL)", "(a char(1) COLLATE utf8mb4_0900_ai_ci NOT NULL)"],
  [
    "(a text NOT NULL, UNIQUE KEY a (a) USING HASH)",
    "(a text NOT NULL, UNIQUE KEY a ((unhex(convert(sha2(weight_string(rtrim(`a`)),256) using ascii)))))",
  ],
  ["(a text NOT NULL, UNIQUE KEY a (a) USING HASH)", "(a text NOT NULL, UNIQUE KEY a ((unhex(sha2(weight_string(rtrim(`a`)),256)))))"],
  ["(a int CHECK (`a` > -1 and `a` < 9 and `a`))", "(a int, CONSTRAINT c CHECK ((((`a` > -(1)) and (`a` < 9)) and (0 <> `a`))))"],
  ["(s text NOT NULL, g text AS (lcase(concat(`s`,'é'))))", "(s text NOT NULL, g text AS (lower(concat(`s`,_utf8mb4'é'))))"],
  ["(a int, g int AS (!(`a` MOD 2 regexp '1') or `a` = 0))", "(a int, g int AS ((not(regexp_like((`a` % 2),'1'))) or (0 = `a`)))"],
  ["(a datetime DEFAULT (current_timestamp() + interval 1 day))", "(a datetime DEFAULT ((now() + interval 1 day)))"],
])("a faithful translation of %s is no difference", (mariadb, mysql) => {
  expect(differences(["mariadb", mariadb], ["mysql", mysql])).toEqual([]);
});

test.each<[ServerFlavor, string, ServerFlavor, string, string]>([
  [
    "mysql",
    "(a int, b int, CHECK (`a` > 0), CHECK (`a` > 0))",
    "mysql",
    "(a int, b int, CHECK (`a` > 0), CHECK (`b` > 0))",
    "check `b` > 0 is only in the target",
  ],
  ["mysql", "(a char(36) NOT NULL)", "mariadb", "(a uuid NOT NULL)", "column a takes any text in the source, and is UUID in the target"],
  [
    "mariadb",
    "(a longtext COLLATE utf8mb4_bin NOT NULL)",
    "mysql",
    "(a json NOT NULL)",
    "column a takes any text in the source, and is JSON in the target",
  ],
  ["mysql", "(a year NOT NULL)", "mariadb", "(a year(2) NOT NULL)", "column a is a YEAR(2) only in the target"],
  ["mariadb", "(x point NOT NULL)", "mysql", "(x point NOT NULL SRID 4326)", "column x: only the target demands SRID 4326"],
  ["mysql", "(a int NOT NULL)", "mariadb", "(a int NOT NULL) WITH SYSTEM VERSIONING", "system versioning is only in the target"],
])("what only the target enforces is a difference: %s %s, %s %s", (source, ours, target, theirs, difference) => {
  expect(differences([source, ours], [target, theirs])).toEqual([difference]);
});

test("Aria stands for InnoDB only in a target that lacks it", () => {
  const table = (engine: string) => `(a int NOT NULL) ENGINE=${engine}`;
  expect(differences(["mariadb", table("Aria")], ["mysql", table("InnoDB")])).toEqual([]);
  expect(differences(["mysql", table("InnoDB")], ["mariadb", table("Aria")])).toEqual([
    "table: engine is innodb in the source and aria in the target",
  ]);
});

test("a missing DEFAULT partition is a difference", () => {
  const table = (rest: string) =>
    parseCreateTable(`CREATE TABLE t (a int NOT NULL) PARTITION BY LIST (\`a\`) (PARTITION \`p\` VALUES IN (1)${rest})`, {
      flavor: "mariadb",
      schema: "s",
    });
  expect(definitionDifferences(table(", PARTITION `z` DEFAULT"), table(""), { source: "mariadb", target: "mariadb" })).toEqual([
    "table: partitioning is list (a) p in 1 z default in the source and list (a) p in 1 in the target",
  ]);
});

test("MySQL's JSON needs its check in MariaDB", () => {
  const into = (check: string) =>
    differences(["mysql", "(a json DEFAULT NULL)"], ["mariadb", `(a longtext COLLATE utf8mb4_bin DEFAULT NULL${check})`]);
  expect(into("")).toEqual(["column a is JSON in the source, and takes any text in the target"]);
  expect([...into(" CHECK (json_valid(`a`))"), ...into(", CONSTRAINT c CHECK (json_valid(`A`))")]).toEqual([]);
});

test.each([
  ["(a int NOT NULL)", "(a bigint NOT NULL)", "column a: type is int in the source and bigint in the target"],
  ["(a int)", "(a int DEFAULT NULL)", "column a: default is none in the source and NULL in the target"],
  ["(a char(9) DEFAULT 'a?v=2')", "(a char(9) DEFAULT 'b?v=1')", "column a: default is 'a?v=2' in the source and 'b?v=1' in the target"],
  ["(a blob DEFAULT x'01ff')", "(a blob DEFAULT x'02fe')", "column a: default is 0x01ff in the source and 0x02fe in the target"],
  [
    "(a char(1)) PARTITION BY LIST COLUMNS(a) (PARTITION p VALUES IN ('a'))",
    "(a char(1)) PARTITION BY LIST COLUMNS(a) (PARTITION p VALUES IN ('A'))",
    "table: partitioning is list (a) p in 'a' in the source and list (a) p in 'A' in the target",
  ],
  ["(a int, b int)", "(b int, a int)", "table: column order is a,b in the source and b,a in the target"],
  [
    "(a int, CONSTRAINT own FOREIGN KEY (a) REFERENCES p (id))",
    "(a int, CONSTRAINT other FOREIGN KEY (a) REFERENCES p (id))",
    "foreign key own is named other in the target",
  ],
  ["(a int, CONSTRAINT own CHECK (a > 0))", "(a int, CONSTRAINT t_chk_1 CHECK (a > 0))", "check own is named t_chk_1 in the target"],
  ["(a int, CONSTRAINT own CHECK (a > 0) NOT ENFORCED)", "(a int)", "check own, which is not enforced, is only in the source"],
  [
    "(v vector(2) NOT NULL, VECTOR KEY k (v) `m`='12' `distance`='cosine')",
    "(v vector(2) NOT NULL, VECTOR KEY k (v))",
    "index k: definition is vector (v) distance=cosine m=12 in the source and vector (v) in the target",
  ],
  ["(a int)", "(a int, KEY k (a))", "index k is only in the target"],
  ["(a int, UNIQUE KEY k (a))", "(a int, KEY k (a))", "index k: definition is unique (a) in the source and index (a) in the target"],
  ["(a int CHECK (a > 0))", "(a int)", "table: number of checks is 1 in the source and 0 in the target"],
  ["(a int CHECK (a > 0))", "(a int CHECK (a >= 0))", "check a > 0 is only in the source"],
  [
    "(a int, g int AS ((!a) + 1))",
    "(a int, g int AS (!(a + 1)))",
    "column g: expression is (!a) + 1 in the source and !(a + 1) in the target",
  ],
  [
    "(a char DEFAULT (lcase('a')))",
    "(a char DEFAULT (lcase('A')))",
    "column a: default is (lcase('a')) in the source and (lcase('A')) in the target",
  ],
  ["(a int) ENGINE=MyISAM", "(a int) ENGINE=InnoDB", "table: engine is myisam in the source and innodb in the target"],
  [
    "(a int, CONSTRAINT f FOREIGN KEY (a) REFERENCES p (id) ON DELETE CASCADE)",
    "(a int)",
    "foreign key (a) to (id) ON DELETE CASCADE ON UPDATE RESTRICT is only in the source",
  ],
])("%s differs from %s", (source, target, difference) => {
  expect(differences(["mariadb", source], ["mariadb", target])).toEqual([difference]);
});

test.each([
  ["RANGE COLUMNS(a)", "LESS THAN ('2020-01-01')", "LESS THAN ('2020-01-10')"],
  ["RANGE COLUMNS(a,b)", "LESS THAN (1,'m')", "LESS THAN (1,'n')"],
  ["LIST (a)", "IN (1,2)", "IN (1,3)"],
])("partitions by %s with other values differ", (method, ours, theirs) => {
  const parse = (values: string) =>
    parseCreateTable(`CREATE TABLE t (a int, b int) PARTITION BY ${method} (PARTITION p VALUES ${values})`, {
      flavor: "mysql",
      schema: "s",
    });
  const found = definitionDifferences(parse(ours), parse(theirs), { source: "mysql", target: "mysql" });
  expect(found).toEqual([expect.stringContaining("table: partitioning is")]);
});

test("the index of a foreign key may have other leading underscores, but no other name or definition", () => {
  const table = (index: string) => ["mysql", `(a int, ${index}, CONSTRAINT f FOREIGN KEY (a) REFERENCES p (id))`] as const;
  expect(differences(table("KEY _f (a)"), table("KEY f (a)"))).toEqual([]);
  expect(differences(table("KEY f (a)"), table("KEY old (a)"))).toEqual([
    "index f is only in the source",
    "index old is only in the target",
  ]);
  expect(differences(table("KEY _f (a)"), table("UNIQUE KEY f (a)"))).toHaveLength(2);
});

test("MySQL's two forms of an empty binary default are no difference", () => {
  const table = (value: string) => `(r longblob NOT NULL DEFAULT (${value}))`;
  expect(differences(["mysql", table("x''")], ["mysql", table("_binary''")])).toEqual([]);
  expect(differences(["mysql", table("x''")], ["mysql", table("_binary'a'")])).toHaveLength(1);
});

test("a full-text index without its parser is a difference", () => {
  const table = (parser: string) => `(s text, FULLTEXT KEY f (s) ${parser})`;
  expect(differences(["mysql", table("/*!50100 WITH PARSER `ngram` */")], ["mariadb", table("")])).toEqual([
    "index f: definition is fulltext (s) WITH PARSER ngram in the source and fulltext (s) in the target",
  ]);
});

test("members that MariaDB prints in hex are compared by value", () => {
  const table = (one: string, many: string) =>
    ["mariadb", `(e enum('no','sí') CHARSET binary DEFAULT ${one}, s set('a','b','c') CHARSET binary DEFAULT ${many})`] as const;
  expect(differences(table("'sí'", "'a,c'"), table("x'73c3ad'", "x'612c63'"))).toEqual([]);
  expect(differences(table("'sí'", "'b'"), table("x'6e6f'", "x'612c63'"))).toHaveLength(2);
});

test("a nullable column without a default is a difference if the target would refuse an insert", () => {
  expect(differences(["mysql", "(a int)"], ["mariadb", "(a int DEFAULT NULL)"])).toEqual([]);
  expect(differences(["mariadb", "(a int DEFAULT NULL)"], ["mysql", "(a int)"])).toHaveLength(1);
});

test("a column that TiDB cannot hide is a difference", () => {
  const parse = (word: string) => parseCreateTable(`CREATE TABLE t (a int, b int ${word})`, { flavor: "mysql", schema: "s" });
  expect(definitionDifferences(parse("INVISIBLE"), parse(""), { source: "mysql", target: "tidb" })).toEqual([
    "column b: visibility is INVISIBLE in the source and none in the target",
  ]);
});

test("a cascading key needs the extracted column that tells the shards' ids apart", () => {
  const child = (column: string, inKey: string, inForeignKey: string) =>
    parseCreateTable(
      `CREATE TABLE c (id INT, p INT ${column}, PRIMARY KEY (id ${inKey}), FOREIGN KEY (p ${inForeignKey}) REFERENCES t (id ${inForeignKey}) ON DELETE CASCADE)`,
      { flavor: "mysql", schema: "d" },
    );
  const extracts = { extractTable: null, extractSchema: { regexp: "(.*)", column: "s" }, extractSource: null };
  const router = createRouter([{ schemaPattern: "d", tablePattern: "*", targetSchema: "m", targetTable: "", ...extracts }], {
    caseSensitive: false,
    sourceId: "a",
  });
  const [source, right] = [child("", "", ""), child(", s CHAR", ", s", ", s")];
  expect(crossShardCascades(source, child(", s CHAR", ", s", ""), router)).toEqual([expect.stringContaining("lacks s")]);
  for (const target of [right, child(", s CHAR", "", "")]) expect(crossShardCascades(source, target, router)).toEqual([]);
  expect(definitionDifferences(source, withoutExtracted(right, router.route("d", "c")), { source: "mysql", target: "mysql" })).toEqual([]);
});

test("a foreign key that the target has twice is a difference", () => {
  const table = (...names: string[]) =>
    `(a int, KEY a (a), ${names.map((name) => `CONSTRAINT ${name} FOREIGN KEY (a) REFERENCES p (a)`).join()})`;
  expect(differences(["mysql", table("f")], ["mysql", table("f", "g")])).toEqual([
    expect.stringContaining("has 1 of these and the target 2"),
  ]);
});

test("a negative number as an expression default is compared by its value", () => {
  expect(differences(["mysql", "(a int DEFAULT (-(1)))"], ["mariadb", "(a int DEFAULT -1)"])).toEqual([]);
  expect(differences(["mysql", "(a int DEFAULT (-(1)))"], ["mariadb", "(a int DEFAULT -2)"])).toHaveLength(1);
});

const ranged = (count: string, list = "") => `RANGE (a) SUBPARTITION BY HASH (a) ${count} (PARTITION p VALUES LESS THAN (1) ${list})`;
test.each([
  ["HASH (a) PARTITIONS 6", "HASH (a) PARTITIONS 10", 1],
  ["KEY (a) PARTITIONS 2", "KEY (a) (PARTITION p0, PARTITION p1 COMMENT ', partition x')", 0],
  ["KEY (a)", "KEY (b)", 1],
  ["KEY (`a`)", "KEY ALGORITHM = 2 (a)", 0],
  ["HASH (a)", "HASH (a) PARTITIONS 1", 0],
  [ranged("SUBPARTITIONS 2"), ranged("SUBPARTITIONS 3"), 1],
  [ranged("SUBPARTITIONS 2"), ranged("", "(SUBPARTITION x, SUBPARTITION y)"), 0],
])("partitions by %s and by %s have %i differences", (ours, theirs, count) => {
  const parse = (text: string) => parseCreateTable(`CREATE TABLE t (a int, b int) PARTITION BY ${text}`, { flavor: "mysql", schema: "s" });
  expect(definitionDifferences(parse(ours), parse(theirs), { source: "mysql", target: "mysql" })).toHaveLength(count);
});

test("a period that a table in MySQL lacks is a difference", () => {
  const columns = "a date NOT NULL, b date NOT NULL";
  expect(differences(["mariadb", `(${columns}, PERIOD FOR p (a, b))`], ["mysql", `(${columns})`])).toEqual([
    "PERIOD FOR p (a, b) is only in the source",
  ]);
});

test("on a way back, the old side's types are those that the text stands for", () => {
  const table = (flavor: ServerFlavor, type: string) =>
    parseCreateTable(`CREATE TABLE t (a ${type} NOT NULL) COLLATE=latin1_bin`, { flavor, schema: "s" });
  const families = { source: "mysql", target: "mariadb", isWayBack: true } as const;
  expect(definitionDifferences(table("mysql", "char(36)"), table("mariadb", "uuid"), families)).toEqual([]);
});

test("an index is the same in another letter case, and its parts are still compared", () => {
  const table = (index: string) => ["mysql", `(a int NOT NULL, b int NOT NULL, KEY ${index})`] as const;
  expect(differences(table("By_A (a)"), table("by_a (a)"))).toEqual([]);
  expect(differences(table("By_A (a)"), table("by_a (b)"))).toEqual([
    "index By_A: definition is index (a) in the source and index (b) in the target",
  ]);
});

const listed = (name: string, values: string) =>
  `(a int NOT NULL, b int NOT NULL) PARTITION BY LIST COLUMNS (a, b) (PARTITION ${name} VALUES IN (${values}))`;

test.each([
  ["(n decimal(6,0) unsigned zerofill)", "(n decimal(6,0) unsigned)", "type is decimal(6) unsigned zerofill in the source"],
  ["(n double unsigned zerofill)", "(n double unsigned)", "type is double unsigned zerofill in the source"],
  ["(e enum('a','b','c'))", "(e enum('a,b','c'))", 'enum(a,b,c) in the source and enum("a,b",c) in the target'],
  ["(t tinyint(1))", "(t tinyint(4))", "tinyint(1) in the source and tinyint in the target"],
  ["(`Q1: sales` int)", "(`Q1: sales` bigint)", "column Q1: sales: type is int in the source and bigint in the target"],
  ["(a int, UNIQUE KEY `by: a` (a))", "(a int)", "index by: a is only in the source"],
  [listed("p", "(1,2),(3,4)"), listed("p", "(1,4),(3,2)"), "in (1,2),(3,4) in the source"],
  [listed("`p 1`", "(1,2)"), listed("`p 1`", "(1,3)"), "p 1 in (1,2) in the source"],
])("%s differs from %s", (ours, theirs, phrase) => {
  const parse = (text: string) => parseCreateTable(`CREATE TABLE t ${text}`, { flavor: "mysql", schema: "s" });
  expect(definitionDifferences(parse(ours), parse(theirs), { source: "mysql", target: "mysql" })).toEqual([
    expect.stringContaining(phrase),
  ]);
});
