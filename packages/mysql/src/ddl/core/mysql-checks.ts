/** MySQL takes only a condition as a check. It names a check after its table, and then refuses that name if it has more than 64 characters. */
import type { TableDefinition } from "../../core/table.ts";
import type { CheckSpec } from "./ast.ts";
import { asCondition } from "./family-functions.ts";
import { lastGeneratedNumber } from "./table-builder.ts";

/** Leaves room for `_chk_99`. */
const stemLengthMax = 57;

/** Returns a function that fits the table's new checks to that. Long names of tables tend to differ at their end. */
export function mysqlCheckFitter({ name, checks }: Pick<TableDefinition, "name" | "checks">): (check: CheckSpec) => CheckSpec {
  const prefix = `${name.slice(-stemLengthMax)}_chk_`;
  let number = lastGeneratedNumber(checks, prefix);
  return (check) => {
    const fitted = { ...check, expression: asCondition(check.expression) };
    return name.length <= stemLengthMax || check.name !== undefined ? fitted : { ...fitted, name: `${prefix}${++number}` };
  };
}
