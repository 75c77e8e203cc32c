/** What an application and its schema migrations do to a few related tables of the schema `d`. The server refuses some of it. */
import type { Random } from "@skein/base";
import type { DatabaseServer } from "@skein/servers";

const names = ["t1", "t2", "t3", "t4", "t5", "t6", "t7"];
const actions = ["", "", "", "ON DELETE CASCADE", "ON DELETE SET NULL"];

interface Key {
  readonly child: string;
  readonly name: string;
  readonly parent: string;
  readonly rule: string;
}

export function createTable(name: string): string[] {
  const rows = Array.from({ length: 8 }, (_, index) => `(${index + 1}, ${index}, ${1 + (index % 4)})`);
  return [`CREATE TABLE ${name} (id INT AUTO_INCREMENT PRIMARY KEY, a INT, p INT)`, `INSERT ${name} VALUES ${rows.join()}`];
}

export async function randomDeployment(random: Random, source: DatabaseServer): Promise<string[]> {
  const present = (await source.sql("SHOW TABLES FROM d")).map((row) => String(row["Tables_in_d"]));
  const keys = (await source.sql(`SELECT TABLE_NAME child, CONSTRAINT_NAME name, REFERENCED_TABLE_NAME parent, DELETE_RULE \`rule\`
    FROM information_schema.REFERENTIAL_CONSTRAINTS WHERE CONSTRAINT_SCHEMA = 'd' ORDER BY 1, 2`)) as unknown as Key[];
  const free = names.filter((name) => !present.includes(name));
  if (present.length < 3) return createTable(random.pick(free));
  const table = random.pick(present);
  const other = random.pick(present);
  const unused = free.length === 0 ? table : random.pick(free);
  const [column, next] = [`x${random.below(3)}`, `x${random.below(3)}`];
  const id = () => random.between(1, 12);
  const drop = ({ child, name }: Key) => `ALTER TABLE ${child} DROP FOREIGN KEY ${name}`;
  const add = ({ child, name, parent, rule }: Key) =>
    `ALTER TABLE ${child} ADD CONSTRAINT ${name} FOREIGN KEY (p) REFERENCES ${parent} (id) ON DELETE ${rule}`;
  const incoming = keys.filter(({ parent }) => parent === table);
  const link = (child: string, parent: string) => [
    `UPDATE ${child} c LEFT JOIN ${parent} ON ${parent}.id = c.p SET c.p = NULL WHERE ${parent}.id IS NULL`,
    `ALTER TABLE ${child} ADD CONSTRAINT fk${random.below(1e6)} FOREIGN KEY (p) REFERENCES ${parent} (id) ${random.pick(actions)}`,
  ];
  const writes = () => [
    `INSERT ${table} (a, p) VALUES (${id()}, NULL), (${id()}, NULL)`,
    `UPDATE ${table} SET a = a + 1, p = ${id()} WHERE id = ${id()}`,
    `DELETE FROM ${other} WHERE id = ${id()}`,
  ];
  const width = random.pick(["INT", "BIGINT"]);
  return random.pick<() => string[]>([
    writes,
    writes,
    writes,
    () => [...createTable(unused), ...link(unused, table)],
    () => (keys.some(({ child }) => child === table) ? keys.filter(({ child }) => child === table).map(drop) : link(table, other)),
    () => [...incoming.map(drop), `DROP TABLE ${table}`],
    () => [`RENAME TABLE ${table} TO ${unused}`],
    () => [`DROP TABLE ${other}`, `RENAME TABLE ${table} TO ${other}`, `CREATE TABLE ${table} LIKE ${other}`],
    () => [`RENAME TABLE ${table} TO ${unused}, ${other} TO ${table}, ${unused} TO ${other}`],
    () => [
      ...incoming.map(drop),
      `ALTER TABLE ${table} MODIFY id ${width} AUTO_INCREMENT`,
      ...incoming.flatMap((key) => [`ALTER TABLE ${key.child} MODIFY p ${width}`, add(key)]),
    ],
    () => [`ALTER TABLE ${table} ADD ${column} INT DEFAULT ${id()}`, `UPDATE ${table} SET ${column} = id * 2 WHERE id > 3`],
    () => [`ALTER TABLE ${table} DROP ${column}`],
    () => [`ALTER TABLE ${table} RENAME COLUMN ${column} TO ${next}`],
    () => [`ALTER TABLE ${table} MODIFY ${column} ${random.pick(["VARCHAR(20)", "BIGINT", "DECIMAL(9, 2)"])}`],
    () => [random.pick([`CREATE INDEX ia ON ${table} (a)`, `CREATE UNIQUE INDEX ia ON ${table} (a)`, `DROP INDEX ia ON ${table}`])],
    () => [
      ...incoming.map(drop),
      ...incoming.map(({ child }) => `UPDATE ${child} SET p = NULL`),
      `TRUNCATE ${table}`,
      ...incoming.map(add),
    ],
    () => [
      `CREATE TABLE ${unused} LIKE ${table}`,
      `INSERT ${unused} SELECT * FROM ${table}`,
      ...incoming.map(drop),
      `DROP TABLE ${table}`,
      `RENAME TABLE ${unused} TO ${table}`,
      ...incoming.map(add),
    ],
  ])();
}
