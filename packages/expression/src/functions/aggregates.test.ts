import { expect, test } from "vitest";
import { testContext } from "../testing/evaluation.ts";
import { decimalType, stringType } from "../values/sql-type.ts";
import type { Row } from "../values/value.ts";
import { type Accumulator, aggregate, aggregateFunctions, compileAggregate } from "./aggregates.ts";
import { column } from "./expression.ts";

const context = testContext();
const rows: Row[] = [
  ["a", null],
  ["b", 150],
  ["c", -25],
  ["b", 700],
  ["d", null],
  ["e", 1],
];
const columns = [column(0, stringType()), column(1, decimalType(5, 2))];

function stateOf(accumulator: Accumulator, part: readonly Row[]) {
  const state = accumulator.start();
  for (const row of part) accumulator.add(state, row, context);
  return state;
}

test.each([...aggregateFunctions.keys()])("%s gives the same result wherever the rows are split", (name) => {
  const described = aggregate(name, name === "json_objectagg" ? columns : columns.slice(1));
  const accumulator = compileAggregate(described);
  const whole = accumulator.finish(stateOf(accumulator, rows), context);
  for (let split = 0; split <= rows.length; split++) {
    const merged = accumulator.start();
    for (const part of [rows.slice(0, split), rows.slice(split)]) accumulator.merge(merged, stateOf(accumulator, part), context);
    expect(accumulator.finish(merged, context)).toEqual(described.type.kind === "double" ? expect.closeTo(Number(whole), 12) : whole);
  }
});

test("GROUP_CONCAT is cut between characters, with a warning", () => {
  const accumulator = compileAggregate(aggregate("group_concat", columns.slice(0, 1), { lengthMax: 4 }));
  const warnings: number[] = [];
  const state = stateOf(accumulator, [["ab"], ["\xc3\xa9"], ["c"]]);
  expect(accumulator.finish(state, testContext({ warn: ({ errno }) => warnings.push(errno) }))).toBe("ab,");
  expect(warnings).toEqual([1260]);
});
