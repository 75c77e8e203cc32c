/** Tables of thousands of rows, and statements that each change hundreds of them. Row `n` gets its values from expressions of `n`. */
import type { Random } from "@skein/base";
import { columnTypes } from "./random-rows.ts";

interface KeyType {
  readonly type: string;
  /** Expressions of `#`. Where there are several, the key takes them for one value. */
  readonly spellings: readonly string[];
  readonly prefix?: number;
}

const cased = ["CONCAT('key', #)", "CONCAT('KEY', #)", "CONCAT('Key', #, ' ')"];
const accented = [...cased, "CONCAT('kéy', #)"];

const keyTypes: readonly KeyType[] = [
  { type: "INT", spellings: ["# - 1000"] },
  { type: "BIGINT UNSIGNED", spellings: ["18446744073709551615 - #"] },
  { type: "BIGINT", spellings: ["9007199254739992 + #"] },
  { type: "DECIMAL(30,10)", spellings: ["(# - 1000) * 0.0000000001"] },
  { type: "DOUBLE", spellings: ["(# - 1000) / 7e0"] },
  { type: "FLOAT", spellings: ["1 + # / 8388608e0"] },
  { type: "BIT(24)", spellings: ["# * 1021"] },
  { type: "DATETIME(6)", spellings: ["'2024-02-29' + INTERVAL # MICROSECOND"] },
  { type: "TIMESTAMP(3)", spellings: ["'2024-10-27' + INTERVAL # MINUTE"] },
  { type: "TIME(2)", spellings: ["SEC_TO_TIME((# - 1000) / 4)"] },
  { type: "BINARY(4)", spellings: ["CHAR(# * 16)"] },
  { type: "VARBINARY(9)", spellings: ["CONCAT(CHAR(# DIV 3), REPEAT(x'00', # % 3))"] },
  { type: "VARCHAR(12) COLLATE utf8mb4_general_ci", spellings: cased },
  { type: "VARCHAR(12) COLLATE utf8mb4_unicode_ci", spellings: accented },
  { type: "CHAR(12) COLLATE latin1_swedish_ci", spellings: accented },
  { type: "VARCHAR(12) COLLATE utf8mb4_bin", spellings: ["CONCAT('😀', #)", "CONCAT('😀', #, ' ')"] },
  { type: "VARCHAR(12) COLLATE utf16_general_ci", spellings: cased },
  { type: "VARCHAR(12) COLLATE gbk_chinese_ci", spellings: ["CONCAT('键a', #)", "CONCAT('键A', #)"] },
  { type: "TEXT COLLATE utf8mb4_general_ci", spellings: ["CONCAT('é', 1000 + #, 'a')", "CONCAT('E', 1000 + #, 'b')"], prefix: 5 },
];

const layouts = [
  "PRIMARY KEY (@k)",
  "PRIMARY KEY (@k), UNIQUE (@u)",
  "PRIMARY KEY (@k, @u)",
  "PRIMARY KEY (n), UNIQUE (@k), UNIQUE (@u)",
  "UNIQUE (@k), KEY (n)",
  "KEY (@k), KEY (@u, n)",
];

/** Enough for several lanes of a batch, and for the copy's prepared statements. */
const rowCount = 3000;

/** Each family prints JSON in its own way. */
const valueTypes = columnTypes.filter(({ type }) => type !== "JSON");

export const bulkSession = "SET sql_mode = '', NAMES utf8mb4, explicit_defaults_for_timestamp = 1";

export const numbersTable = `CREATE TABLE numbers (i INT PRIMARY KEY);
  INSERT numbers VALUES ${Array.from({ length: rowCount }, (_, at) => `(${at})`).join()}`;

export class BulkTable {
  readonly #random: Random;
  readonly #keys: Readonly<Record<"k" | "u", KeyType>>;
  readonly #value: (typeof valueTypes)[number];
  readonly name: string;
  readonly create: string;

  constructor(random: Random, name: string, layout?: string) {
    this.#random = random;
    this.name = name;
    const spelled = keyTypes.filter(({ spellings }) => spellings.length > 1);
    const [k, u] = [random.pick(random.chance(0.5) ? spelled : keyTypes), random.pick(keyTypes)];
    this.#keys = { k, u };
    this.#value = random.pick(valueTypes);
    const part = (column: string, { prefix }: KeyType) => (prefix === undefined ? column : `${column}(${prefix})`);
    const keys = (layout ?? random.pick(layouts)).replace("@k", part("k", k)).replace("@u", part("u", u));
    this.create = `CREATE TABLE ${name} (n INT, k ${k.type}, u ${u.type}, v ${this.#value.type}, ${keys}) CHARSET utf8mb4`;
  }

  fill(): string {
    return `INSERT IGNORE ${this.name} ${this.#rows("i % 5 > 0", 0)}`;
  }

  change(): string {
    const random = this.#random;
    const some = (column: string) => `${column} % ${random.between(2, 7)} = ${random.below(2)}`;
    const shift = random.below(3);
    const column = random.pick(["k", "u"] as const);
    const moved = `${column} = ${this.#key(column, `(n + ${shift})`)}`;
    const respelled = () => `UPDATE IGNORE ${this.name} SET k = ${this.#key("k", "n")} WHERE n % 5 = 1`;
    return random.pick([
      // The keys in between come and go within a batch.
      Array.from({ length: 4 }, respelled).join(";"),
      `INSERT IGNORE ${this.name} ${this.#rows(some("i"), shift)}`,
      `REPLACE ${this.name} ${this.#rows(some("i"), shift)}`,
      `INSERT IGNORE ${this.name} ${this.#rows(some("i"), shift)} ON DUPLICATE KEY UPDATE k = VALUES(k), v = VALUES(v)`,
      `UPDATE IGNORE ${this.name} SET ${moved} ORDER BY n ${random.pick(["ASC", "DESC"])}`,
      `UPDATE IGNORE ${this.name} SET ${moved} WHERE ${some("n")}`,
      `UPDATE IGNORE ${this.name} SET v = ${this.#anyValue("n")} WHERE ${some("n")}`,
      `DELETE FROM ${this.name} WHERE ${some("n")}`,
    ]);
  }

  /** The rows of a table like this one, as a derived table that shows every byte and digit. */
  exactly(table: string, label = "''"): string {
    const types = { k: this.#keys.k.type, u: this.#keys.u.type, v: this.#value.type };
    const shown = Object.entries(types).map(
      ([column, type]) => `HEX(CAST(${/^(?:FLOAT|DOUBLE)/.test(type) ? `${column} + 0e0` : column} AS BINARY)) ${column}`,
    );
    return `(SELECT ${label} label, n, ${shown.join()} FROM ${table}) exact`;
  }

  #rows(condition: string, shift: number): string {
    return `SELECT i, ${this.#key("k", "i")}, ${this.#key("u", `(i + ${shift})`)}, ${this.#anyValue("i")} FROM numbers WHERE ${condition}`;
  }

  #key(column: "k" | "u", number: string): string {
    return this.#random.pick(this.#keys[column].spellings).replaceAll("#", number);
  }

  #anyValue(number: string): string {
    const one = () => this.#value.value(this.#random).replace("DEFAULT", "NOW(6)");
    return `CASE ${number} % 7 WHEN 0 THEN NULL WHEN 1 THEN ${one()} WHEN 2 THEN ${one()} ELSE ${one()} END`;
  }
}
