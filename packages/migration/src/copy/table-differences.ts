/** Compares the target's tables with the definitions that a copy or a load had for them. */
import type { CodedError, Logger } from "@skein/base";
import { isRowStart, quoteTable, type ServerFlavor, type TableDefinition } from "@skein/mysql";
import { memberRisks } from "../check/core/value-risks.ts";
import { definitionRisks } from "../check/table-risks.ts";
import { dmErrors } from "../errors.ts";
import { withoutExtracted } from "../extracted/core/columns.ts";
import { type Route } from "../filter/core/router.ts";
import { definitionDifferences } from "../target/core/definition-differences.ts";
import type { Target } from "../target/target.ts";
import { dialectOf, readTargetTable } from "./structures.ts";

/** For a task that does not replicate, and so never compares the servers themselves. Certain differences come first. */
export async function tableDifferences(
  { target, flavor, log }: { readonly target: Target; readonly flavor: ServerFlavor; readonly log: Logger },
  tables: Iterable<{ readonly definition: TableDefinition | null; readonly route: Route }>,
  signal: AbortSignal,
): Promise<CodedError[]> {
  const warnings: CodedError[] = [];
  const risks: CodedError[] = [];
  for (const { definition, route } of tables) {
    if (definition === null) continue;
    const found = await readTargetTable(target, route, signal);
    if (found === null) continue;
    const there = withoutExtracted(found.definition, route);
    risks.push(...(await definitionRisks(definition, there, flavor, target, signal)), ...memberRisks(definition, there));
    // Servers print the engine. A dump's definition without one leaves that and other defaults to the target.
    if (definition.engine === undefined) continue;
    const differences = definitionDifferences(definition, there, { source: flavor, target: dialectOf(target) });
    const start = there.columns.find((column) => isRowStart(column) && column.type.name === "bigint");
    if (start !== undefined) differences.push(`column ${start.name} gets the target's own transaction ids`);
    if (differences.length > 0) warnings.push(dmErrors.definitionDiffers([quoteTable(definition.schema, definition.name), differences]));
  }
  for (const error of warnings) log.warn("a table differs in the target", { error });
  return [...warnings, ...risks];
}
