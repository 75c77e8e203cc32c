import { seededRandom } from "@skein/base";
import { aggregate, bigintType, call, column, constant, handleColumnId, intHandle, parameter, type ScanProgram } from "@skein/expression";
import { beforeAll, expect, test } from "vitest";
import type { ScanRequest } from "../storage.ts";
import { transact } from "../transact.ts";
import { collect, type EnginePair, plainInputs, rowOf, sampleTable } from "./sample-table.ts";

const rowCount = 2000;
const columns = [{ id: 1 }, { id: handleColumnId }];
const amount = column(0, bigintType);
const integer = (value: number | bigint) => constant(value, bigintType);

/** `split` lets an engine spread the table over several machines. */
export function testScans(engines: EnginePair, split?: (keys: readonly string[]) => Promise<void>): void {
  let table: Awaited<ReturnType<typeof sampleTable>>;
  beforeAll(async () => {
    table = await sampleTable(engines()[0], rowCount);
    await split?.([table.key(700), table.key(1500)]);
  });
  const scanAll = (program: ScanProgram, inputs: ScanRequest["inputs"] = plainInputs) =>
    transact(engines()[1].storage, (transaction) => collect(transaction.snapshot().scan({ ranges: [table.records], program, inputs })));

  test.each([0, 3, 1500])("random scans match a model, with %i own writes", async (writeCount) => {
    const random = seededRandom(writeCount);
    const below = (bound: number) => Math.floor(random.float() * bound);
    const model: (number | null)[] = Array.from({ length: rowCount * 1.5 }, (_, id) => (id < rowCount ? id : null));
    const transaction = engines()[1].storage.begin({ isOptimistic: true });
    for (let written = 0; written < writeCount; written++) {
      const id = below(model.length);
      model[id] = below(3) === 0 ? null : written;
      if (model[id] === null) transaction.delete(table.key(id));
      else transaction.put(table.key(id), rowOf(written));
    }
    const rowsIn = (from: number, to: number) =>
      model.flatMap((value, id) => (value !== null && id >= from && id < to ? { id, value } : []));
    const rangeOf = (from: number, to: number) => ({ start: table.key(from), end: table.key(to) });
    const program = { columns, filter: call("%", [amount, parameter(0, bigintType)]) };
    for (let round = 0; round < 12; round++) {
      const [a = 0, b = 0, c = 0, d = 0] = Array.from({ length: 4 }, () => below(model.length)).sort((x, y) => x - y);
      const options = { reverse: round % 2 === 1, limit: [1, 400, Infinity][round % 3] as number };
      const inOrder = <T>(rows: T[]) => (options.reverse ? rows.reverse() : rows).slice(0, options.limit);
      const request = { ...options, ranges: [rangeOf(a, b), rangeOf(c, d)], program, inputs: { ...plainInputs, parameters: [3] } };
      const matching = [...rowsIn(a, b), ...rowsIn(c, d)].filter(({ value }) => value % 3 !== 0);
      expect(await collect(transaction.snapshot().scan(request))).toEqual(inOrder(matching).map(({ id, value }) => [value, intHandle(id)]));
      const pairs = inOrder(rowsIn(a, d)).map(({ id, value }) => ({ key: table.key(id), value: rowOf(value) }));
      expect(await collect(transaction.snapshot().pairs(rangeOf(a, d), options))).toEqual(pairs);
    }
    await transaction.rollback();
  });

  test("partial aggregates add up", async () => {
    const rows = await scanAll({
      columns,
      aggregation: { groupBy: [call("%", [amount, integer(3)])], aggregates: [aggregate("count", [])] },
    });
    const countOf = (group: number) => rows.reduce((sum, [key, count]) => sum + (key === group ? Number(count) : 0), 0);
    expect([0, 1, 2].map(countOf)).toEqual([667, 667, 666]);
  });

  test("a warning or an error in a late row reaches the statement", async () => {
    const warnings: number[] = [];
    const inputs: ScanRequest["inputs"] = { ...plainInputs, warn: ({ errno }) => void warnings.push(errno) };
    const rows = await scanAll({ columns, projection: [call("div", [amount, call("-", [amount, integer(1900)])])] }, inputs);
    expect([rows.length, rows[1900], rows[1901], warnings]).toEqual([rowCount, [null], [1901], [1365]]);
    await expect(scanAll({ columns, projection: [call("+", [amount, integer(2n ** 63n - 1900n)])] })).rejects.toMatchObject({
      errno: 1690,
    });
  });
}
