import { outlineStatement, type StatementOutline } from "@skein/mysql";
import { expect, test } from "vitest";
import { keyOf } from "../../rows/core/table-key.ts";
import { certainlyTemporary, type Rename, RenameEvidence, renamesOf } from "./rename-evidence.ts";

const rename: Rename = { from: { schema: "s", name: "t" }, to: { schema: "s", name: "u" } };
const both = { from: true, to: true };

function weigh(evidence: RenameEvidence, ...statements: readonly string[]) {
  for (const sql of statements) {
    const outline = outlineStatement(sql, { flavor: "mariadb", version: 110_000, sqlMode: "" }) as StatementOutline;
    const kind = evidence.ofStatement(outline, "s");
    if (kind !== null) return kind;
  }
  return null;
}

test.each([
  ["CREATE TABLE t (id INT)", "real"],
  ["CREATE TABLE IF NOT EXISTS t (id INT)", "real"],
  ["CREATE SEQUENCE t", "real"],
  ["RENAME TABLE w TO t", "real"],
  ["ALTER TABLE u ADD v INT", "real"],
  ["DROP TABLE u", "real"],
  ["ALTER TABLE t ADD v INT", "temporary"],
  ["RENAME TABLE t TO u", "temporary"],
  ["RENAME TABLE t TO w", null],
  ["TRUNCATE TABLE s.t", "temporary"],
  ["CREATE TABLE u (id INT)", "temporary"],
  ["DROP TABLE IF EXISTS t", null],
  ["DROP TEMPORARY TABLE t", null],
  ["ALTER TABLE w ADD v INT", null],
  ["DROP TABLE other.t", null],
])("after RENAME TABLE t TO u the log has %s: it was %s", (sql, expected) => {
  expect(weigh(new RenameEvidence(rename, [rename]), sql)).toBe(expected);
});

test.each([
  [["DROP TABLE IF EXISTS t", "CREATE TABLE t (id INT)"], both, "real"],
  [["DROP TABLE IF EXISTS t", "CREATE TABLE t (id INT)"], { from: true, to: false }, "temporary"],
  [["CREATE OR REPLACE TABLE t (id INT)", "TRUNCATE TABLE t", "DROP TABLE u"], both, "real"],
  [["DROP TABLE IF EXISTS u"], both, "temporary"],
  [["DROP TABLE IF EXISTS t, u", "CREATE TABLE u (id INT)"], both, "real"],
  [["DROP TABLE IF EXISTS t"], { from: false, to: false }, "temporary"],
  [["RENAME TABLE u TO w"], { from: true, to: false }, "temporary"],
  [["RENAME TABLE u TO w"], { from: false, to: false }, "real"],
  [["DROP DATABASE s", "CREATE TABLE u (id INT)"], both, "real"],
  [["RENAME TABLE t TO w"], { from: false, to: false }, "temporary"],
  [["RENAME TABLE t TO w", "CREATE TABLE t (id INT)"], both, "real"],
  [["RENAME TABLE t TO w", "DROP TABLE IF EXISTS u"], { from: false, to: false }, "real"],
] as const)("after one name was dropped or perhaps renamed, only the other is evidence: %j", (statements, isThere, expected) => {
  const evidence = new RenameEvidence(rename, [rename]);
  expect(weigh(evidence, ...statements) ?? evidence.atEnd(isThere)).toBe(expected);
});

test("row events are evidence, but a RENAME's intermediate name is not", () => {
  const kinds = ["t", "u", "w"].map((table) => new RenameEvidence(rename, [rename]).ofRows({ schema: "s", table }));
  expect(kinds).toEqual(["temporary", "real", null]);
  const next: Rename = { from: rename.to, to: { schema: "s", name: "w" } };
  expect(weigh(new RenameEvidence(rename, [rename, next]), "CREATE TABLE u (id INT)")).toBeNull();
});

test.each([
  ["two temporary tables change places", "t TO x, u TO t, x TO u", { t: 90, u: 90 }, ["t", "u", "x"]],
  ["two real ones do", "t TO x, u TO t, x TO u", { t: 100, u: 100 }, []],
  ["a temporary one makes room for a real one of another name", "t TO x, u TO w", { t: 90, w: 101 }, ["t"]],
  ["both are temporary, and real ones of both names stay", "t TO t_old, t_new TO t", { t: 90, t_new: 90 }, ["t", "t_new"]],
  ["the clock of the files is a moment behind", "t TO x, u TO t, x TO u", { t: 99, u: 99 }, []],
  ["no time is known", "t TO x, u TO t, x TO u", { t: null, u: null }, []],
  ["a name is still in use after its table was renamed", "t TO x, t TO u", {}, ["t"]],
])("without the later log: %s", (_name, text, since, expected) => {
  const outline = outlineStatement(`RENAME TABLE ${text}`, { flavor: "mariadb", version: 110_000, sqlMode: "" }) as StatementOutline;
  const present = new Map(Object.entries(since).map(([name, seconds]) => [keyOf("s", name), seconds]));
  expect([...certainlyTemporary(renamesOf(outline, "s"), present, 100)].map(({ from }) => from.name)).toEqual(expected);
});
