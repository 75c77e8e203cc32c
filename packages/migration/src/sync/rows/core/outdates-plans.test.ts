import { parseCreateTable } from "@skein/mysql";
import { expect, test } from "vitest";
import { outdatesPlans } from "./outdates-plans.ts";

const table = (items: string) =>
  parseCreateTable(`CREATE TABLE t (id INT NOT NULL, ${items}) CHARSET latin1`, { flavor: "mariadb", schema: "s" });

test.each([
  ["v INT", "v BIGINT, n INT, KEY (v)", false],
  ["v ENUM('a')", "v ENUM('a','b')", false],
  ["v BIGINT", "v INT", true],
  ["v BINARY(2)", "v BINARY(4)", true],
  ["v VARCHAR(9)", "v VARCHAR(9) CHARSET utf8mb4", true],
  ["v ENUM('a')", "v ENUM('b','a')", true],
  ["v ENUM('a')", "v VARCHAR(9)", true],
  ["v INT", "v INT, UNIQUE (v)", true],
  ["v INT NOT NULL, PRIMARY KEY (id)", "v INT NOT NULL, PRIMARY KEY (id, v)", true],
])("from %s to %s: %s", (was, now, outdates) => {
  expect(outdatesPlans(table(was), table(now))).toBe(outdates);
});
