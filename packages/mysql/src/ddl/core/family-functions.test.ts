import { expect, test } from "vitest";
import { missingFunction, withMariadbCalls } from "./family-functions.ts";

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
  ["`nvl` > 0 or a = 'it\\'s nvl('", "mysql", undefined],
] as const)("in %s, %s lacks %s", (sql, dialect, name) => {
  expect(missingFunction(sql, dialect)).toBe(name);
});
