import { parseCreateTable } from "@skein/mysql";
import { expect, test } from "vitest";
import { keyOrderRisks, orderedKeysOf } from "./key-order.ts";

const key = (name: string, column: string, parent: string, rule: string) =>
  `CONSTRAINT ${name} FOREIGN KEY (${column}) REFERENCES ${parent} (id) ON DELETE ${rule}`;

/** Comments belong to a user, and by `postColumn` to a post of his. The target calls the key of the posts `postsKey`. */
function risks(userRule: string, postColumn: string, postsKey: string, goByName: boolean): string[] {
  const tables = (name: string) =>
    [
      `posts (id INT, u INT, ${key(name, "u", "users", "CASCADE")})`,
      `comments (u INT, p INT, ${key("m", "u", "users", userRule)}, ${key("n", postColumn, "posts", "CASCADE")})`,
    ].map((text) => parseCreateTable(`CREATE TABLE ${text}`, { flavor: "mysql", schema: "d" }));
  const there = tables(postsKey);
  const keys = tables("a").flatMap((table, at) => orderedKeysOf(table, there[at] ?? table));
  return keyOrderRisks(keys, { target: { isTiDB: false }, logsCascades: { source: false, target: !goByName } }).map(({ detail }) => detail);
}

test.each([
  ["NO ACTION", "p", "z", true],
  ["RESTRICT", "p", "a", false],
  ["SET NULL", "u", "z", true],
])("%s beside a cascade by %s depends on the order (key %s, by name: %s)", (...given) => {
  expect(risks(...given)).toEqual([expect.stringMatching(/`d`.`users`.*another order.*`d`.`comments`/)]);
});

test.each([
  ["RESTRICT", "p", "a", true],
  ["RESTRICT", "p", "b", true],
  ["CASCADE", "p", "z", false],
  ["SET NULL", "p", "z", false],
])("%s beside a cascade by %s ends the same (key %s, by name: %s)", (...given) => {
  expect(risks(...given)).toEqual([]);
});
