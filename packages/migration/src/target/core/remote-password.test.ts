import { expect, test } from "vitest";
import { maskRemotePassword } from "./remote-password.ts";

test.each([
  ["CONNECTION='mysql://app:secret@db:3306/d/t'", "CONNECTION='mysql://app:******@db:3306/d/t'"],
  [`CONNECTION "mysql://app:a@b:c@db/d/t" COMMENT 'me@home'`, `CONNECTION "mysql://app:******@db/d/t" COMMENT 'me@home'`],
  [`CONNECTION='mysql://app:a''b\\'c"d@db/d/t'`, "CONNECTION='mysql://app:******@db/d/t'"],
  ["CONNECTION='mysql://app:sec", "CONNECTION='mysql://app:******"],
  ["CONNECTION='mysql://app@db:3306/d/t'", "CONNECTION='mysql://app@db:3306/d/t'"],
  ["DEFAULT 'http://db:8080/' COMMENT 'me@home'", "DEFAULT 'http://db:8080/' COMMENT 'me@home'"],
])("%s is shown as %s", (sql, shown) => {
  expect(maskRemotePassword(sql)).toBe(shown);
});
