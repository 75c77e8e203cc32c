import { parseCreateTable } from "@skein/mysql";
import { expect, test } from "vitest";
import { keyOf } from "./table-key.ts";
import { WrittenRows } from "./written-rows.ts";

function tableOf(name: string, columns = "v INT, id INT PRIMARY KEY") {
  const definition = parseCreateTable(`CREATE TABLE ${name} (${columns})`, { schema: "d", flavor: "mysql" });
  const plan = { sourceKey: keyOf("d", name), sourceColumns: definition.columns, key: [0], columns: [{ sourceIndex: 1 }] };
  return { definition, plan };
}

const numbered = (count: number, from = 0) => Array.from({ length: count }, (_, at) => [0, from + at]);

test("keeps the first rows and ever fewer of the rest, however events divide them, and updates apart from inserts", () => {
  const { definition, plan } = tableOf("t");
  const [whole, parts] = [new WrittenRows(), new WrittenRows()];
  whole.note(plan, "insert", numbered(70_000));
  for (let from = 0; from < 70_000; from += 7) parts.note(plan, "insert", numbered(7, from));
  const kept = whole
    .take()(definition)
    .map(([, id]) => id);
  expect(kept.slice(0, 103)).toEqual([...Array.from({ length: 101 }, (_, id) => id), 105, 111]);
  expect(kept.length).toBeLessThan(250);
  expect(kept.at(-1)).toBeGreaterThan(66_000);

  parts.note(plan, "update", [
    [0, -1],
    [0, -2],
  ]);
  expect(parts.take()(definition)).toEqual([...kept, -2].map((id) => [undefined, id]));
  expect(parts.take()(definition)).toEqual([]);
});

test("gives no values of a key whose type has changed, and follows one that has moved", () => {
  const written = new WrittenRows();
  written.note(tableOf("t").plan, "insert", [[0, 5]]);
  const rowsOf = written.take();
  expect(rowsOf(tableOf("t", "v INT, id DATE PRIMARY KEY").definition)).toEqual([[undefined, undefined]]);
  expect(rowsOf(tableOf("t", "id INT PRIMARY KEY").definition)).toEqual([[5]]);
});

test("holds a limited number of keys until they are taken", () => {
  const written = new WrittenRows();
  const tables = Array.from({ length: 1001 }, (_, at) => tableOf(`t${at}`));
  for (const _ of ["first", "again"]) {
    for (const { plan } of tables) written.note(plan, "insert", numbered(100));
    const rowsOf = written.take();
    expect(tables.flatMap(({ definition }) => rowsOf(definition))).toHaveLength(100_000);
  }
});
