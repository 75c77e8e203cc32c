import { expect, test } from "vitest";
import { compareNatively } from "../collations/text-order.ts";
import { valueErrors } from "../errors.ts";
import { call } from "../functions/call.ts";
import { compile } from "../functions/compile.ts";
import { column } from "../functions/expression.ts";
import { stringLiteral } from "../functions/literals.ts";
import { printExpression } from "../functions/print-expression.ts";
import { testContext } from "../testing/evaluation.ts";
import { sampleColumns, sampleConstants } from "../testing/samples.ts";
import { columnTypeOf, sqlTypeOf } from "./column-type.ts";
import { keyBound } from "./key-bound.ts";
import { comparator, sortKey } from "./order.ts";
import { bigintType, doubleType, stringType } from "./sql-type.ts";

test.each(sampleColumns)("keys of $type.name sort as the values do, whatever follows them", ({ type, values }) => {
  const [compare, key] = [comparator(type), sortKey(type)];
  for (const a of values)
    expect(values.map((b) => (key(a) === key(b) ? 0 : compareNatively(`${key(a)}\xff`, `${key(b)}\0`)))).toEqual(
      values.map((b) => compare(a, b)),
    );
});

test.each(sampleColumns)("an index on $type.name finds the rows that a scan finds", ({ type, values }) => {
  const context = testContext({ timeZone: "Europe/Berlin" });
  const compare = comparator(type);
  const present = values.filter((value) => value !== null);
  for (const given of sampleConstants)
    for (const [operator, order] of [
      ["<", -1],
      ["=", 0],
    ] as const) {
      const condition = call(operator, [column(0, type), given]);
      // The planner searches for the operand as the call holds it.
      const operand = (condition.kind === "call" && condition.args[1]) || given;
      const findBound = keyBound(type, operand.type, order === 0 ? "equality" : "range");
      if (findBound === null) continue;
      const matches = compile(condition);
      const scanned = unlessBadDate(() => present.filter((value) => matches([value], context) === 1));
      const indexed = unlessBadDate(() => {
        const bound = findBound(compile(operand)([], context), context);
        return present.filter((value) => bound !== null && (compare(value, bound.value) || bound.order) === order);
      });
      expect(indexed, printExpression(condition)).toEqual(scanned);
    }
});

function unlessBadDate<T>(run: () => T): T | "bad date" {
  try {
    return run();
  } catch (error) {
    if (valueErrors.incorrectLiteral.is(error)) return "bad date";
    throw error;
  }
}

test("an integer key serves the doubles and strings that drivers send, but a text key serves no number", () => {
  const { type, value } = stringLiteral("9007199254740993");
  expect(keyBound(bigintType, type, "equality")?.(value, testContext())).toEqual({ value: 9007199254740993n, order: 0 });
  expect(keyBound(bigintType, doubleType, "range")?.(1.5, testContext())).toEqual({ value: 2, order: 1 });
  expect(keyBound(stringType(), bigintType, "equality")).toBeNull();
});

test("a column's type survives being declared again", () => {
  for (const { type } of sampleColumns) expect(sqlTypeOf(columnTypeOf(type))).toEqual(type);
});
