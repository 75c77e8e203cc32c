import { expect, test } from "vitest";
import { missingFunction, withMariadbCalls, withoutSynonyms } from "./family-functions.ts";

test.each([
  ["regexp_like(`b`,'^a,(')", "((`b`) REGEXP ('^a,('))"],
  ["REGEXP_LIKE(concat(a,regexp_like(b,c)),d)", "((concat(a,((b) REGEXP (c)))) REGEXP (d))"],
  ["regexp_like(a,b,'c')", "regexp_like(a,b,'c')"],
  ["a = 'regexp_like(a,b)'", "a = 'regexp_like(a,b)'"],
])("%s becomes %s", (sql, translated) => {
  expect(withMariadbCalls(sql)).toBe(translated);
});

test.each([
  ["(UUID_TO_BIN(uuid(),1))", "mariadb", "uuid_to_bin"],
  ["(uuid_to_bin(uuid(),1))", "mysql", undefined],
  ["sys_guid()", "tidb", "sys_guid"],
  ["`nvl2` > 0 or a = 'it\\'s nvl2('", "mysql", undefined],
] as const)("in %s, %s lacks %s", (sql, dialect, name) => {
  expect(missingFunction(sql, dialect)).toBe(name);
});

test.each([
  ["NVL(CAST(a AS INT), convert(b, integer))", "ifnull(cast(a AS signed), convert(b, signed))"],
  ["cast(lengthb(a) as varchar(5) charset latin1)", "cast(octet_length(a) as char(5) charset latin1)"],
  ["cast(a as float(24)) + cast(a as float( 25 ))", "cast(a as float) + cast(a as double)"],
  ["convert(a,real) + cast(a as double  precision)", "convert(a,double) + cast(a as double)"],
  ["cast(a as national char(3))", "cast(a as nchar(3))"],
])("%s is written as %s", (sql, common) => {
  expect(withoutSynonyms(sql)).toBe(common);
});

test.each([
  "CAST(a AS UNSIGNED INT)",
  "CAST('a as int' AS CHAR)",
  "CONVERT(`real` USING latin1)",
  "CONVERT(a, SIGNED INTEGER)",
  "'nvl(a,b)'",
])("%s has no synonym", (sql) => {
  expect(withoutSynonyms(sql)).toBe(sql);
});
