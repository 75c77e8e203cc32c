import { mapCollation, parseCreateTable } from "@skein/mysql";
import { expect, test } from "vitest";
import { regexRisks, unloggedRisks, versionRisks } from "./generated-risks.ts";
import { jsonRisks, partitionRisks, valueRisks } from "./value-risks.ts";

function codes(columns: string, isTiDB = false, isOtherFamily = false): number[] {
  const table = parseCreateTable(`CREATE TABLE t (a INT, d DATE, ${columns}) ENGINE=InnoDB CHARSET=utf8mb4`, {
    flavor: "mysql",
    schema: "d",
  });
  return valueRisks(table, null, isTiDB, isOtherFamily).map(({ code }) => code);
}

test.each([
  "`a` / 3",
  "week(`d`)",
  "extract(week from `d`)",
  "monthname(`d`)",
  "date_format(`d`,'%M')",
  "date_format(`d`,`a`)",
  "aes_encrypt(`a`,'k')",
])("%s depends on a setting", (sql) => {
  expect(codes(`g TEXT AS (${sql}) STORED`)).toEqual([26104]);
  expect(codes(`g TEXT AS (${sql})`)).toEqual([]);
  expect(codes(`g TEXT AS (${sql}), h TEXT AS (\`g\`) STORED`)).toEqual([26104]);
});

test.each(["concat(`a`,'/')", "week(`d`,3)", "date_format(`d`,'%Y/%m')"])("%s depends on none", (sql) => {
  expect(codes(`g TEXT AS (${sql}) STORED`)).toEqual([]);
});

test.each(["if(`a`, 1, 0.50)", "locate('e', `a`)"])("TiDB may compute %s differently from MySQL", (sql) => {
  expect([codes(`g TEXT AS (${sql})`), codes(`g TEXT AS (${sql})`, true)]).toEqual([[], [26106]]);
});

test.each([
  ["latin1", "'Århus'", [26132]],
  ["latin1", "'Odense'", []],
  ["utf8mb4", "'Århus'", []],
])("partitions of a %s column with the value %s", (charset, value, expected) => {
  const sql = `CREATE TABLE t (town CHAR(9)) CHARSET ${charset} PARTITION BY LIST COLUMNS (town) (PARTITION ø VALUES IN (${value}))`;
  expect(partitionRisks(parseCreateTable(sql, { flavor: "mysql", schema: "d" }), null).map(({ code }) => code)).toEqual(expected);
});

test.each([
  ["_utf8mb4'SYSTEM'", [26101]],
  ["_utf8mb4'+08:00'", []],
])("CONVERT_TZ from %s has the risks %j", (zone, expected) => {
  expect(codes(`at DATETIME, g DATETIME AS (convert_tz(at, ${zone}, _utf8mb4'+00:00')) STORED`)).toEqual(expected);
});

test("a name counts without its quotes", () => {
  expect(codes("ts TIMESTAMP NULL, g DATE AS (date(ts)) STORED")).toEqual([26101]);
  expect(codes("date TIMESTAMP NULL, g DATE AS (date(d)) STORED")).toEqual([]);
});

test("MySQL compares text of a uca1400 collation without padding", () => {
  expect(codes("s VARCHAR(9) COLLATE utf8mb4_uca1400_ai_ci, g INT AS (s = 'a')", false, true)).toEqual([26106]);
});

test("a counter may lag in TiDB", () => {
  const columns = "id INT AUTO_INCREMENT PRIMARY KEY, UNIQUE (a)";
  expect([codes(columns), codes(columns, true)]).toEqual([[], [26103]]);
});

test("a default may hide an emoji", () => {
  expect(codes("v CHAR(1) DEFAULT (CONCAT('?'))")).toEqual([26102]);
  expect(codes("v CHAR(1) DEFAULT '?'")).toEqual([]);
});

test("JSON that travels as text is at risk only if the target parses it", () => {
  const table = (type: string) => parseCreateTable(`CREATE TABLE t (j ${type})`, { flavor: "mysql", schema: "d" });
  expect(jsonRisks(table("JSON"), null)).toMatchObject([{ code: 26105 }]);
  expect(jsonRisks(table("JSON"), table("LONGTEXT"))).toEqual([]);
});

test.each(["json_extract(`a`,'$.b')", "st_x(`a`)", "`a` / 3", "`a` regexp 'b'", "locate('ss',`a`)"])(
  "%s is a risk only between families",
  (sql) => {
    const column = `g INT AS (${sql})`;
    expect([codes(column), codes(column, false, true)]).toEqual([[], [26106]]);
  },
);

const inputs = "s VARCHAR(9), n DECIMAL(9,2), f DOUBLE, t6 DATETIME(6), tm TIME, b BINARY(4), e ENUM('x'), y YEAR, j JSON";

test.each([
  "DATE AS (t6)",
  "BIGINT AS (t6)",
  "INT AS (extract(hour from tm))",
  "TEXT AS (n * n)",
  "TEXT AS (concat(f))",
  "INT AS (f)",
  "DOUBLE AS (f mod 0.1)",
  "INT AS (n mod 0.5 < 0)",
  "INT AS (s + 1)",
  "INT AS (e + 0)",
  "TEXT AS (hex(b | b))",
  "TEXT AS (hex(cast(s as binary(4))))",
  "INT AS (year(y))",
  "TEXT AS (char(a))",
  "TEXT AS (date_format(d, '%x-%v'))",
  "TEXT AS (replace(s, 'a', s))",
  "DATE AS (coalesce(d, d) + interval 1 day)",
  "DATE AS (d + interval a day)",
  "DATE AS (d - interval 1 day)",
  "INT AS (week(d, a))",
  "BIGINT AS (unix_timestamp(d))",
  "DATETIME AS (from_unixtime(a))",
  "TIMESTAMP AS (d + interval 15 year)",
  "INT AS (extract(day_hour from d))",
])("the families convert the values of %s differently", (column) => {
  expect([codes(`${inputs}, g ${column}`), codes(`${inputs}, g ${column}`, false, true)]).toEqual([[], [26106]]);
});

test.each([
  "cast(s as char) = 'a'",
  "convert(s using utf8mb4) in ('ss', s)",
  "concat(a, 'a') = '1A '",
  "date_format(d, '%m-%d') = '02-29'",
  "md5(s) like 'A%'",
  "case hex(b) when 'ff' then 1 end",
  "nullif(if(s = 'x', 'a', 'b'), 'A') is null",
])("%s compares by a default collation, which differs between families and series of MariaDB", (sql) => {
  const columns = `${inputs}, g INT AS (${sql})`;
  expect([codes(columns), codes(columns, false, true)]).toEqual([[], [26106]]);
  const table = parseCreateTable(`CREATE TABLE t (a INT, d DATE, ${columns})`, { flavor: "mariadb", schema: "d" });
  const server = (serverVersion: string) => ({ flavor: "mariadb", serverVersion, isTiDB: false }) as const;
  expect(versionRisks(table, null, server("10.11.19"), server("11.8.9"))).toMatchObject([{ code: 26106 }]);
});

test.each([
  "INT AS (trim(concat(s, a)) like 'a%')",
  "INT AS (date_format(d, '%Y') = 2020)",
  "INT AS (md5(s) = s)",
  "INT AS (a like '1%')",
  "INT AS (date_format(d, '%m') = '02' collate utf8mb4_bin)",
  "DATE AS (date(t6))",
  "DATE AS (cast(t6 as date))",
  "DATE AS (date_format(d, '%Y-%m-01'))",
  "DATE AS (d + interval 7 day)",
  "INT AS (year(d) * 100 + month(d))",
  "INT AS (if(t6 is null, 1, null))",
  "INT AS (case when e = 'x' and d > '2020-01-01' then a end)",
  "INT AS (a & 255)",
  "DECIMAL(9,2) AS (round(if(s = 'x', n * a, 0), 2))",
  "DOUBLE AS (f * a)",
  "TEXT AS (concat_ws(' ', s, a, n, d, e))",
  "TEXT AS (lower(hex(b)))",
  "BINARY(16) AS (unhex(md5(coalesce(s, ''))))",
])("%s is portable", (column) => {
  expect(codes(`${inputs}, g ${column} STORED`, false, true)).toEqual([]);
});

test.each([
  "DATE AS (s)",
  "INT AS (year(s))",
  "DATE AS (cast(a as date))",
  "DATE AS (str_to_date(s, '%d.%m.%Y'))",
  "DATE AS (j->>'$.d')",
  "DATE AS (json_value(j, '$.d' returning char(512)))",
])("%s depends on what counts as a date", (column) =>
  expect([codes(`${inputs}, g ${column}`), codes(`${inputs}, g ${column} STORED`)]).toEqual([[], [26104]]),
);

test("a generated time with fewer fractional digits than its input differs between the families", () => {
  expect(codes("t6 DATETIME(6), g DATETIME AS (`t6`)", false, true)).toEqual([26106]);
});

test.each([
  ["hex(_latin1'é')", [26108]],
  ["length(concat(`a`,'é'))", [26108]],
  ["charset(concat(`a`))", [26108]],
  ["_latin1'a' = _latin1'A'", [26108]],
  ["md5(concat(`a`,'-'))", []],
  ["concat(`a`,'é','=')", []],
])("between families, the session's charset gives %s the risks %j", (sql, expected) => {
  const column = `g TEXT AS (${sql})`;
  expect([codes(column), codes(column, false, true)]).toEqual([[], expected]);
});

test.each([
  ["utf8mb4_0900_ai_ci", [], [26106]],
  ["utf8mb4_general_ci", [26106], []],
  ["utf8mb4_unicode_520_ci", [26106], []],
  ["ascii_general_ci", [], []],
])("UPPER under %s has the risks %j in TiDB and %j in the other family", (collation, inTiDB, inOtherFamily) => {
  const columns = `s VARCHAR(9) COLLATE ${collation}, g VARCHAR(9) AS (upper(s)) STORED`;
  expect([codes(columns), codes(columns, true), codes(columns, false, true)]).toEqual([[], inTiDB, inOtherFamily]);
});

test.each([
  ["TEXT AS (`t` + 0)", 1],
  ["JSON AS (json_object(_utf8mb4'a', `t`))", 1],
  ["JSON AS (json_object(_utf8mb4'a', `n`))", 0],
  ["POLYGON AS (st_buffer(point(`n`, `n`), 1))", 1],
  ["DATE AS (cast(nullif(cast(`d` as datetime(6)), _utf8mb4'1970-01-01') as date))", 1],
  ["DATE AS (cast(nullif(_utf8mb4'2021-01-01', `d`) as date))", 1],
  ["DATE AS (cast(nullif(`d`, _utf8mb4'2021-01-01') as date))", 0],
  ["INT AS (second(nullif(`d`, cast(`d` as datetime))))", 1],
  ["INT AS (`t` < nullif(_utf8mb4'12:00:00', `t`))", 1],
  ["DATE AS (`t` - interval 1 day)", 1],
  ["DATE AS (`t` + interval 1 day)", 0],
  ["TEXT AS (md5(`n` * `n`))", 1],
  ["DOUBLE AS (`n` / 6)", 1],
  ["DOUBLE DEFAULT (`n` / 6)", 1],
  ["INT AS (json_length(`j`, '$.a/b'))", 0],
  ["INT AS (year(`y`))", 1],
  ["YEAR AS (`d`)", 1],
  ["INT AS (`y` in ('20','21'))", 1],
  ["TEXT AS (left(`j`, locate(_utf8mb4' ', `j`) - 1))", 1],
  ["TEXT AS (lpad(`n`, 9, _utf8mb4''))", 1],
  ["TEXT AS (lpad(`n`, 9, _utf8mb4'0'))", 0],
  ["TEXT AS (lpad(`n`, 9, `j`))", 1],
  ["TEXT AS (lpad(`n`, 9, json_value(`j`, _utf8mb4'$.a' returning char(512))))", 1],
  ["TEXT AS (json_value(`j`, _utf8mb4'$.a' returning char(512)))", 0],
  ["INT AS (find_in_set(_utf8mb4'e', `j`))", 1],
  ["DATETIME AS (addtime(`d`, `t`))", 1],
  ["TIME AS (timediff(`t`, `d`))", 1],
  ["DATETIME AS (addtime(`d`, `d`))", 1],
  ["INT AS (extract(hour from json_unquote(`j`)))", 1],
  ["TIME AS (timediff(`t`, `t`))", 0],
  ["DATETIME AS (timestamp(`d`, `t`))", 0],
  ["DECIMAL(9, 2) AS (`n` * `n`)", 0],
  ["TEXT AS (json_extract(`j`, '$.a'))", 0],
])("between series of MySQL, %s has %i warnings", (column, count) => {
  const sql = `CREATE TABLE t (t TIME(3), n DECIMAL(9, 4), y YEAR, j JSON, d DATE, g ${column})`;
  const table = parseCreateTable(sql, { flavor: "mysql", schema: "d" });
  const server = (serverVersion: string) => ({ flavor: "mysql", serverVersion, isTiDB: false }) as const;
  expect(versionRisks(table, null, server("8.0.33"), server("9.7.4"))).toHaveLength(count);
  expect(versionRisks(table, null, server("8.0.33"), server("8.0.40"))).toEqual([]);
});

test.each([
  ["unix_timestamp(d)", 1],
  ["unix_timestamp()", 0],
])("between series of MariaDB, %s has %i warnings", (sql, count) => {
  const table = parseCreateTable(`CREATE TABLE t (d DATETIME, g BIGINT AS (${sql}))`, { flavor: "mariadb", schema: "d" });
  const server = (serverVersion: string) => ({ flavor: "mariadb", serverVersion, isTiDB: false }) as const;
  expect(versionRisks(table, null, server("11.8.9"), server("10.11.19"))).toHaveLength(count);
});

test.each([
  ["ru_0900_ai_ci", "uca1400_nopad_ai_ci", true],
  ["uca1400_nopad_ai_cs", "0900_as_cs", true],
  ["nb_0900_ai_ci", "uca1400_danish_nopad_ai_ci", true],
  ["0900_ai_ci", "uca1400_nopad_ai_ci", false],
])("%s becomes %s, and cascades may miss rows: %s", (own, other, isRisk) => {
  const table = (collation: string) =>
    parseCreateTable(`CREATE TABLE t (s CHAR(9) COLLATE utf8mb4_${collation}, FOREIGN KEY (s) REFERENCES p (s) ON DELETE CASCADE)`, {
      flavor: "mariadb",
      schema: "d",
    });
  expect(mapCollation(`utf8mb4_${own}`, own.includes("0900") ? "mariadb" : "mysql").name).toBe(`utf8mb4_${other}`);
  expect(valueRisks(table(own), table(other), false, true).map(({ code }) => code)).toEqual(isRisk ? [26130] : []);
});

test("a plain column in the target cannot follow a generated one of MariaDB 11", () => {
  const table = (column: string) => parseCreateTable(`CREATE TABLE t (n INT, ${column})`, { flavor: "mariadb", schema: "d" });
  const codes = (there: string, serverVersion: string) =>
    unloggedRisks(table("g INT AS (n * 2) STORED"), table(there), { flavor: "mariadb", serverVersion }).map(({ code }) => code);
  expect(codes("G INT", "11.8.6-MariaDB")).toEqual([26142]);
  expect([...codes("g INT", "10.11.19-MariaDB"), ...codes("g INT AS (n + n)", "11.8.6-MariaDB")]).toEqual([]);
});

test.each([
  ["DATETIME DEFAULT ('2099-12-31 23:59:59.999')", [26135]],
  ["TIME DEFAULT ('10:00:00.5')", [26135]],
  ["DATE DEFAULT (now(6))", [26135]],
  ["BIGINT DEFAULT (now(3))", [26135]],
  ["DATETIME DEFAULT (from_unixtime(0))", [26135]],
  ["DATETIME(3) DEFAULT ('2099-12-31 23:59:59.999')", []],
  ["DATETIME(6) DEFAULT CURRENT_TIMESTAMP(6)", []],
  ["VARCHAR(30) DEFAULT '10:00:00.5'", []],
])("between families, the default of %s raises %j", (column, expected) => {
  expect([codes(`v ${column}`), codes(`v ${column}`, false, true)]).toEqual([[], expected]);
});

test("each family has its own idea of valid JSON", () => {
  const column = "j TEXT, CONSTRAINT valid CHECK (json_valid(`j`))";
  expect([codes(column), codes(column, false, true)]).toEqual([[], [26135]]);
});

test.each([
  ["u TEXT, UNIQUE KEY u (u(1000)) USING HASH", [26135]],
  ["u TEXT, UNIQUE (u(1000))", [26135]],
  ["u TEXT, UNIQUE (u(700))", []],
  ["u TEXT CHARSET latin1, UNIQUE KEY u (u(4000)) USING HASH", []],
  ["u TEXT COLLATE utf8mb4_bin, UNIQUE KEY u (u) USING HASH", []],
  ["u LONGTEXT, UNIQUE KEY u (u) USING HASH", [26135]],
  ["n INT, u MEDIUMTEXT, UNIQUE KEY u (n, u) USING HASH", [26135]],
  ["u LONGTEXT, UNIQUE (u(700))", []],
  ["u TEXT CHARSET big5, UNIQUE KEY u (u) USING HASH", [26135]],
  ["u TEXT CHARSET tis620, UNIQUE KEY u (u) USING HASH", [26135]],
  ["u TEXT COLLATE big5_bin, UNIQUE KEY u (u) USING HASH", []],
  ["u VARCHAR(9) CHARSET big5, UNIQUE (u)", []],
  ["u LONGBLOB, UNIQUE KEY u (u) USING HASH", []],
])("from MariaDB to MySQL, %s raises %j", (columns, expected) => {
  const table = parseCreateTable(`CREATE TABLE t (${columns}) CHARSET=utf8mb4 COLLATE=utf8mb4_bin`, { flavor: "mariadb", schema: "d" });
  expect(valueRisks(table, null, false, true).map(({ code }) => code)).toEqual(expected);
});

test("series of MariaDB take other Unix times in a default", () => {
  const table = parseCreateTable("CREATE TABLE t (d DATETIME DEFAULT from_unixtime(0))", { flavor: "mariadb", schema: "d" });
  const server = (serverVersion: string) => ({ flavor: "mariadb", serverVersion, isTiDB: false }) as const;
  expect(versionRisks(table, null, server("11.8.9"), server("10.11.19"))).toMatchObject([{ code: 26135 }]);
});

test.each([
  ["DATETIME", "23:59:59.999999", [26149]],
  ["DATETIME(6)", "23:59:59.999999", []],
  ["DATETIME", "00:00:00.100", []],
])("between families, a %s with the bound %s gets %j", (type, time, expected) => {
  const sql = `CREATE TABLE t (v ${type}) PARTITION BY RANGE COLUMNS(v) (PARTITION p VALUES LESS THAN ('2019-12-31 ${time}'))`;
  const table = parseCreateTable(sql, { flavor: "mysql", schema: "d" });
  expect(valueRisks(table, null, false, true).map(({ code }) => code)).toEqual(expected);
  expect(valueRisks(table, null, false, false)).toEqual([]);
});

test("a stored or indexed match of a regular expression depends on MariaDB's flags", () => {
  const columns = `s TEXT, a INT AS (\`s\` regexp 'a.b') STORED, b TEXT AS (regexp_substr(\`s\`,'^a')), c TEXT AS (\`b\`) STORED,
    d TEXT AS (concat(\`s\`,' regexp ')) STORED`;
  const table = parseCreateTable(`CREATE TABLE t (${columns})`, { flavor: "mariadb", schema: "d" });
  expect(regexRisks(table, null).map(({ detail }) => /`(\w)` may depend on default_regex_flags/.exec(detail)?.[1])).toEqual(["a", "c"]);
});

test.each([
  ["BIGINT AS (`d`)", 1],
  ["TIME AS (cast(`n` as time))", 1],
  ["DATE AS (last_day(`n`))", 1],
  ["DATE AS (greatest(`d`,0))", 1],
  ["INT AS (yearweek(`d`,1))", 0],
  ["INT AS (greatest(`n`,0))", 0],
])("%s mixes numbers and times, which series of MySQL do differently: %i", (column, count) => {
  const table = parseCreateTable(`CREATE TABLE t (d DATE, n INT, g ${column} STORED)`, { flavor: "mysql", schema: "d" });
  const server = (serverVersion: string) => ({ flavor: "mysql", serverVersion, isTiDB: false }) as const;
  expect(versionRisks(table, null, server("8.0.33"), server("9.7.4"))).toHaveLength(count);
});

test.each([
  ["TIMESTAMP NULL", "DATETIME", [26169]],
  ["VARCHAR(19)", "TIMESTAMP NULL", [26169]],
  ["TIMESTAMP NULL", "TIMESTAMP(3) NULL", []],
  ["DATE", "DATETIME", []],
])("a %s that the target has as %s gives %j", (own, there, expected) => {
  const table = (type: string) => parseCreateTable(`CREATE TABLE t (at ${type})`, { flavor: "mysql", schema: "d" });
  expect(valueRisks(table(own), table(there), false).map(({ code }) => code)).toEqual(expected);
});
