import { parseCreateTable } from "@skein/mysql";
import { expect, test } from "vitest";
import { NetChanges } from "./net-changes.ts";
import { planBatch } from "./plan-batch.ts";
import { planTable, type TablePlan } from "./table-plan.ts";

const limits = { lanesMax: 8, statementRowsMax: 9, statementBytesMax: 1000, packetBytesMax: 100_000, laneRowsMin: 1, multipleRows: true };

/** The number of lanes of a batch, which has one for each row that needs no order. */
function laneCount(columns: string, fill: (changes: NetChanges, plan: TablePlan) => void): number {
  const table = parseCreateTable(`CREATE TABLE t (${columns})`, { flavor: "mariadb", schema: "s" });
  const changes = new NetChanges();
  fill(changes, planTable(table, table));
  const lanes = planBatch(changes, limits);
  expect(lanes.flatMap(({ statements }) => statements).length).toBeGreaterThan(0);
  return lanes.length;
}

const keyOf = (collation: string) => `k VARCHAR(9) COLLATE ${collation} PRIMARY KEY`;

test.each([
  ["utf8mb4_general_ci", "sku", "SKU", 1],
  ["utf8mb4_general_ci", "ä", "A", 1],
  ["utf8mb4_general_ci", "i", "y", 2],
  ["utf8mb4_lithuanian_ci", "i", "y", 1],
  ["utf8mb4_roman_ci", "u", "v", 1],
  ["utf16_general_ci", "!`", "!p", 1],
  ["ucs2_bin", "\0a\0 ", "\0a", 1],
  ["utf16le_bin", "a\0 \0", "a\0", 1],
  ["utf8mb4_bin", "a", "A", 2],
])("with %s, a key that goes from %j to %j takes %i lanes, also if its row is new", (collation, from, to, lanes) => {
  expect(laneCount(keyOf(collation), (changes, plan) => changes.update(plan, [from], [to], false))).toBe(lanes);
  const respellNew = (changes: NetChanges, plan: TablePlan) => {
    changes.insert(plan, [from], true);
    changes.update(plan, [from], [to], true);
  };
  expect(laneCount(keyOf(collation), respellNew)).toBe(lanes);
});

test("safe mode deletes a passing spelling of a key before it puts the lasting one", () => {
  const thereAndBack = (changes: NetChanges, plan: TablePlan) => {
    changes.update(plan, ["SKU"], ["sku"], true);
    changes.update(plan, ["sku"], ["SKU"], true);
  };
  expect(laneCount(keyOf("utf8mb4_general_ci"), thereAndBack)).toBe(1);
});

test.each([
  ["utf8mb4_nopad_bin", "a "],
  ["latin1_general_cs", "A"],
])("with %s, %j takes the value of a deleted twin after the delete", (collation, twin) => {
  const cleanUp = (changes: NetChanges, plan: TablePlan) => {
    changes.delete(plan, [2, "a"], false);
    changes.update(plan, [1, twin], [1, "a"], false);
  };
  expect(laneCount(`id INT PRIMARY KEY, k VARCHAR(9) COLLATE ${collation} UNIQUE`, cleanUp)).toBe(1);
});
