/** MySQL names a check after its table, and then refuses that name if it has more than 64 characters. */
import type { TableDefinition } from "../../core/table.ts";
import type { CheckSpec } from "./ast.ts";
import { lastGeneratedNumber } from "./table-builder.ts";

/** Leaves room for `_chk_99`. */
const stemLengthMax = 57;

/** Returns a function that names the table's new checks, if MySQL might fail to. Long names of tables tend to differ at their end. */
export function shortCheckNamer({ name, checks }: Pick<TableDefinition, "name" | "checks">): (check: CheckSpec) => CheckSpec {
  const prefix = `${name.slice(-stemLengthMax)}_chk_`;
  let number = lastGeneratedNumber(checks, prefix);
  return (check) => (name.length <= stemLengthMax || check.name !== undefined ? check : { ...check, name: `${prefix}${++number}` });
}
