import { parseCreateTable } from "@skein/mysql";
import { expect, test } from "vitest";
import { getsStricterKey, hasStricterKey } from "./stricter-keys.ts";

const table = (columns: string, flavor: "mysql" | "mariadb" = "mariadb") =>
  parseCreateTable(`CREATE TABLE t (${columns}) DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_bin`, { flavor, schema: "s" });

test.each([
  ["k VARCHAR(9) PRIMARY KEY", "k VARCHAR(9) PRIMARY KEY", false],
  ["k VARCHAR(9) PRIMARY KEY", "k VARCHAR(9) COLLATE utf8mb4_general_ci PRIMARY KEY", true],
  ["k VARCHAR(9) COLLATE utf8mb4_general_ci PRIMARY KEY", "k VARCHAR(9) PRIMARY KEY", false],
  ["k VARCHAR(9) COLLATE utf8mb4_nopad_bin PRIMARY KEY", "k VARCHAR(9) PRIMARY KEY", true],
  ["k VARBINARY(9) PRIMARY KEY", "k VARCHAR(9) PRIMARY KEY", true],
  ["k VARCHAR(9) CHARACTER SET utf8 PRIMARY KEY", "k VARCHAR(9) CHARACTER SET utf8mb3 PRIMARY KEY", false],
  ["k VARCHAR(9), UNIQUE (k)", "k VARCHAR(9), UNIQUE (k(3))", true],
  ["k INT PRIMARY KEY, v INT", "k INT PRIMARY KEY, v INT, UNIQUE (v)", true],
  ["k INT PRIMARY KEY, v INT", "k INT, v INT, PRIMARY KEY (v, k)", false],
  ["k INT PRIMARY KEY", "k INT, own INT AUTO_INCREMENT PRIMARY KEY", false],
  ["k ENUM('a') PRIMARY KEY", "k ENUM('a') COLLATE utf8mb4_general_ci PRIMARY KEY", false],
])("rows distinct under (%s) can collide under (%s): %s", (source, target, expected) => {
  expect(hasStricterKey(table(source), table(target), { source: "mysql", target: "mariadb" })).toBe(expected);
});

test.each([
  ["utf8mb4_0900_ai_ci", "mariadb", true],
  ["utf8mb4_0900_bin", "mariadb", false],
  ["gb18030_bin", "mariadb", true],
  ["utf8mb4_general_ci", "mariadb", false],
  ["utf8mb4_0900_ai_ci", "mysql", false],
  ["utf8mb4_general_nopad_ci", "mysql", true],
  ["utf8mb4_uca1400_ai_ci", "mysql", true],
  ["utf8mb3_uca1400_as_ci", "mysql", true],
  ["utf8mb4_uca1400_ai_ci", "mariadb", false],
  ["utf8mb4_swedish_ci", "tidb", true],
  ["utf8mb4_croatian_ci", "mysql", true],
  ["latin2_croatian_ci", "mysql", false],
  ["cp932_bin", "tidb", true],
  ["latin1_german1_ci", "tidb", false],
  ["utf8mb3_general_ci", "tidb", false],
] as const)("a key with %s becomes stricter in %s: %s", (collation, dialect, expected) => {
  expect(getsStricterKey(table(`k VARCHAR(9) COLLATE ${collation} PRIMARY KEY`), { source: "mysql", target: dialect })).toBe(expected);
  expect(getsStricterKey(table(`k INT PRIMARY KEY, v VARCHAR(9) COLLATE ${collation}`), { source: "mysql", target: dialect })).toBe(false);
});

test("MariaDB's collation with the name of MySQL's is another one", () => {
  const both = table("k VARCHAR(9) COLLATE utf8mb4_0900_ai_ci PRIMARY KEY", "mysql");
  expect(hasStricterKey(both, both, { source: "mysql", target: "mariadb" })).toBe(true);
});

test.each([
  ["k TEXT, UNIQUE (k(10)) USING HASH", "mysql", true],
  ["k TEXT, UNIQUE (k(10)) USING HASH", "mariadb", false],
  ["k TEXT CHARSET latin1, UNIQUE (k(10)) USING HASH", "mysql", false],
  ["k TEXT, UNIQUE (k(10))", "mysql", false],
] as const)("MariaDB's (%s) becomes stricter in %s: %s", (columns, dialect, expected) => {
  expect(getsStricterKey(table(columns), { source: "mariadb", target: dialect })).toBe(expected);
});
