/** Random tables and writes over few distinct values, so that keys collide often. No statement's result depends on its plan. */
import type { Random } from "@skein/base";

export const tableNames = ["t0", "t1", "t2"];
const columns = ["id", "a", "b", "s", "p"];

export function randomTables(random: Random): string[] {
  const maybe = (clause: string) => (random.chance(0.5) ? [clause] : []);
  const action = () => random.pick(["CASCADE", "CASCADE", "SET NULL", "RESTRICT"]);
  return tableNames.map((name, at) => {
    const elements = [
      "id INT NOT NULL",
      `a ${random.pick(["INT", "TINYINT", "BIGINT NOT NULL DEFAULT 3"])}`,
      `b ${random.pick(["INT DEFAULT 1", "DECIMAL(4,1)", "SMALLINT NOT NULL DEFAULT 0"])}`,
      `s ${random.pick(["VARCHAR(3)", "VARCHAR(3) COLLATE utf8mb4_bin", "CHAR(3)", "VARBINARY(3)"])} NOT NULL DEFAULT 'd'`,
      "p INT",
      ...maybe("g BIGINT AS (a * 2 + 1) STORED, KEY (g)"),
      random.pick(["PRIMARY KEY (id)", "PRIMARY KEY (id)", "UNIQUE (id)", "PRIMARY KEY (s, id), UNIQUE (id)"]),
      ...maybe(random.pick(["UNIQUE (a)", "UNIQUE (a, b)"])),
      ...maybe(random.pick(["UNIQUE (b, s(1))", "KEY (s, b)", "KEY (s(2))"])),
      ...maybe("CHECK (b <> 7)"),
      ...(at === 0 ? [] : maybe(`FOREIGN KEY (p) REFERENCES t${at - 1} (id) ON DELETE ${action()} ON UPDATE ${action()}`)),
    ];
    return `CREATE TABLE ${name} (${elements.join(", ")})`;
  });
}

export function randomWrite(random: Random): string {
  const table = random.pick(tableNames);
  const other = random.pick(tableNames);
  const ignore = random.chance(0.4) ? "IGNORE " : "";
  const several = (item: () => string) => Array.from({ length: random.between(1, 3) }, item).join(", ");
  const listed = columns.filter((column) => column === "id" || random.chance(0.8));
  const into = `INTO ${table} (${listed.join(", ")})`;
  const rows = () => `VALUES ${several(() => `(${listed.map((column) => literal(random, column)).join(", ")})`)}`;
  const copied = () => `SELECT ${listed.join(", ").replace("id", `(id + ${random.below(9)}) % 14`)} FROM ${other} ${selection(random)}`;
  const source = () => (random.chance(0.8) ? rows() : copied());
  const assignments = () => several(() => assignment(random));
  return random.pick([
    () => `INSERT ${ignore}${into} ${source()}`,
    () => `INSERT IGNORE ${into} ${source()}`,
    () => `REPLACE ${into} ${source()}`,
    () => `INSERT ${ignore}${into} ${rows()} ON DUPLICATE KEY UPDATE ${random.pick([assignments(), "a = VALUES(a), s = VALUES(s)"])}`,
    () => `UPDATE ${ignore}${table} SET ${assignments()} ${selection(random)}`,
    () => `UPDATE ${ignore}${table} SET ${assignments()} WHERE id = ${random.below(14)}`,
    () => `DELETE ${ignore}FROM ${table} ${selection(random)}`,
    () =>
      random.pick([
        `UPDATE t2 LEFT JOIN t0 ON t0.id = t2.a SET t2.p = t0.p WHERE t2.id > ${random.below(14)}`,
        "DELETE t2 FROM t2 JOIN t0 ON t0.a = t2.a",
        `SET sql_mode = '${random.pick(["", "STRICT_ALL_TABLES"])}'`,
        "BEGIN",
        "COMMIT",
        "ROLLBACK",
      ]),
  ])();
}

function literal(random: Random, column: string): string {
  if (column === "id") return String(random.below(14));
  if (random.chance(0.1)) return random.pick(["NULL", "DEFAULT"]);
  if (column === "s") return `'${random.pick(["a", "A", "a ", "ab", "aB", "b", "c", "xyz", "", "long"])}'`;
  return random.chance(0.05) ? random.pick(["40000", "2.55", "'4'", "-1"]) : String(random.below(12));
}

function assignment(random: Random): string {
  const column = random.pick(columns);
  const computed = column === "s" ? "CONCAT(s, 'x')" : `${random.pick(["id", "a", "b", column])} ${random.pick(["+ 1", "- 1", "% 3"])}`;
  return `${column} = ${random.chance(0.5) ? literal(random, column) : computed}`;
}

function selection(random: Random): string {
  const column = random.pick(["id", "a", "b", "p"]);
  const value = random.below(12);
  const test = random.pick([`= ${value}`, `> ${value}`, `IN (${value}, ${value + 1}, 2)`, "IS NULL"]);
  return `WHERE ${column} ${test} ORDER BY id ${random.pick(["", "DESC"])} ${random.pick(["", "LIMIT 2"])}`;
}
