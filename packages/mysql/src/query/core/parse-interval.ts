import type { Expression, Literal } from "./ast.ts";
import { stringLiteral } from "./parse-atoms.ts";
import type { SqlCursor } from "./sql-cursor.ts";

export const simpleUnits = "MICROSECOND SECOND MINUTE HOUR DAY WEEK MONTH QUARTER YEAR".split(" ");
const allUnits = [
  ...simpleUnits,
  ..."SECOND_MICROSECOND MINUTE_MICROSECOND MINUTE_SECOND HOUR_MICROSECOND HOUR_SECOND HOUR_MINUTE".split(" "),
  ..."DAY_MICROSECOND DAY_SECOND DAY_MINUTE DAY_HOUR YEAR_MONTH".split(" "),
];

export function parseUnit(cursor: SqlCursor, units = allUnits): Literal {
  const unit = cursor.peek().keyword.replace(/^SQL_TSI_/, "");
  if (!units.includes(unit)) cursor.fail("expected a unit of time, such as DAY");
  cursor.take();
  return stringLiteral(unit.toLowerCase());
}

export function parseInterval(cursor: SqlCursor): [amount: Expression, unit: Literal] {
  cursor.expect("INTERVAL");
  return [cursor.expression(), parseUnit(cursor)];
}
