import { expect, test } from "vitest";
import { collationRisks } from "./collation-risks.ts";

test.each([
  ["utf8mb4_uca1400_ai_ci", "mysql", "utf8mb4_0900_ai_ci"],
  ["utf8mb4_uca1400_nopad_ai_cs", "mysql", "utf8mb4_0900_as_cs"],
  ["utf8mb3_uca1400_as_ci", "mysql", "utf8mb3_unicode_520_ci"],
  ["utf8mb4_general_nopad_ci", "mysql", "utf8mb4_0900_ai_ci"],
  ["utf8mb4_0900_ai_ci", "mariadb", "utf8mb4_uca1400_nopad_ai_ci"],
  ["utf8mb4_uca1400_nopad_as_cs", "mysql", "utf8mb4_0900_as_cs"],
  ["utf8mb4_croatian_ci", "mariadb", "another utf8mb4_croatian_ci"],
  ["latin1_swedish_ci", "tidb", "latin1_bin"],
] as const)("%s compares differently in %s", (own, dialect, other) => {
  const risks = collationRisks([own, own], [dialect === "mysql" ? "mariadb" : "mysql"], dialect, new Set());
  expect(risks).toMatchObject([{ code: 26144, detail: expect.stringContaining(`${own} gets ${other}`) }]);
});

test.each([
  ["utf8mb4_0900_bin", "mariadb"],
  ["utf8mb4_nopad_bin", "mysql"],
  ["utf8mb4_general_ci", "mysql"],
  ["utf8mb3_general_ci", "tidb"],
] as const)("%s has its equal in %s", (own, dialect) => {
  expect(collationRisks([own], [dialect === "mysql" ? "mariadb" : "mysql"], dialect, new Set())).toEqual([]);
});
