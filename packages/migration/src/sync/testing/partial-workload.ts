/** Statements that are hard to replicate from partial row images, on so few rows that they keep meeting each other. */
import type { Random } from "@skein/base";

export const partialTables = ["plain", "uniques", "pair", "keyless", "child"] as const;

export function partialSetUp(schema: string, rowCount: number): string {
  const columns = `u INT, name VARCHAR(20), n INT NOT NULL DEFAULT 7, price DECIMAL(6,2) DEFAULT 1.5, note VARCHAR(30) DEFAULT 'it''s ä',
    odd VARCHAR(9) CHARACTER SET latin1 DEFAULT 'ü\\\\', state ENUM('new','old') NOT NULL, body TEXT, doc JSON,
    seen TIMESTAMP(6) NULL ON UPDATE CURRENT_TIMESTAMP(6), twice INT AS (n * 2) STORED`;
  const rows = Array.from({ length: rowCount }, (_, at) => `(${at},${at},'n${at}',${document})`).join();
  return `CREATE DATABASE ${schema} CHARACTER SET utf8mb4; USE ${schema};
    CREATE TABLE plain (id INT PRIMARY KEY, ${columns.replace("'ü\\\\'", "'u'")});
    CREATE TABLE uniques (id INT PRIMARY KEY, ${columns}, UNIQUE (u), UNIQUE (name));
    CREATE TABLE pair (id INT, part INT NOT NULL DEFAULT 3, ${columns}, PRIMARY KEY (part, id));
    CREATE TABLE keyless (id INT, ${columns});
    CREATE TABLE parent (id INT PRIMARY KEY, body TEXT); INSERT INTO parent VALUES (1, 'a'), (2, 'b'), (3, 'c');
    CREATE TABLE child (id INT PRIMARY KEY, ${columns}, owner INT DEFAULT 1, FOREIGN KEY (owner) REFERENCES parent (id) ON UPDATE CASCADE);
    ${partialTables.map((table) => `INSERT INTO ${table} (id, u, name, doc) VALUES ${rows}`).join(";")}`;
}

const document = `JSON_OBJECT('a', JSON_ARRAY(1, 2, 3, 4, 5, 6), 'k"é', 'some text', 'b', JSON_OBJECT('c', 1), 'pad', REPEAT('x', 90))`;

/** The source may refuse it. */
export function partialStatement(random: Random, rowCount: number): string {
  const table = random.pick(partialTables);
  const some = () => random.below(rowCount + 4);
  const id = some();
  const path = () => `'${random.pick(["$.a[0]", "$.a[last]", "$.a[9]", "$.b", "$.b.c", '$."k\\\\"é"', "$.z"])}'`;
  const value = () => random.pick(["1", "'é\\\\'", "NULL", "TRUE", "JSON_ARRAY(1)", "2.5e0"]);
  const assignment = () =>
    random.pick([
      `n = ${some()}`,
      "n = n + 1, seen = seen",
      `u = ${some()}`,
      `u = NULL, name = '${random.pick(["n", "N", "ñ"])}${some()}'`,
      `id = ${some()}`,
      `body = REPEAT('b', ${some()})`,
      "note = DEFAULT, price = NULL",
      `doc = JSON_SET(doc, ${path()}, ${value()})`,
      `doc = JSON_REMOVE(doc, ${path()})`,
      `doc = JSON_SET(JSON_REMOVE(doc, '$.a[1]'), '$.a[9]', ${some()})`,
    ]);
  const listed = random.pick([
    `(id) VALUES (${id})`,
    `(id, u, doc) VALUES (${id}, ${some()}, ${document})`,
    `(id, name, body, n, odd) VALUES (${id}, 'n${some()}', 'text', ${some()}, 'x')`,
  ]);
  return random.pick([
    `INSERT INTO ${table} ${listed}`,
    `REPLACE INTO ${table} ${listed}`,
    `INSERT INTO ${table} ${listed} ON DUPLICATE KEY UPDATE ${assignment()}`,
    `DELETE FROM ${table} WHERE id = ${id}`,
    `UPDATE ${table} SET ${assignment()} WHERE id = ${id}`,
    `UPDATE ${table} SET ${assignment()}, ${assignment()} WHERE id = ${id}`,
    `UPDATE IGNORE ${table} SET ${assignment()} WHERE id % 3 = ${id % 3}`,
    `UPDATE ${table} SET n = n + 1`,
    `UPDATE parent SET id = ${random.below(5)} WHERE id = ${random.below(5)}`,
  ]);
}
