import { parseCreateTable } from "@skein/mysql";
import { expect, test } from "vitest";
import { hasStricterKey } from "./stricter-keys.ts";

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
  expect(hasStricterKey(table(source), table(target), "mariadb")).toBe(expected);
});

test("a collation's equal in the other family is no stricter", () => {
  const source = table("k VARCHAR(9) COLLATE utf8mb4_0900_ai_ci PRIMARY KEY", "mysql");
  expect(hasStricterKey(source, table("k VARCHAR(9) COLLATE utf8mb4_uca1400_nopad_ai_ci PRIMARY KEY"), "mariadb")).toBe(false);
  expect(hasStricterKey(source, table("k VARCHAR(9) COLLATE utf8mb4_uca1400_ai_ci PRIMARY KEY"), "mariadb")).toBe(true);
});
