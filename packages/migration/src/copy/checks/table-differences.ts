/** Compares the target's tables with the definitions that a copy or a load had for them. */
import type { CodedError, Logger } from "@skein/base";
import { type Connection, isRowStart, quoteTable, type TableDefinition } from "@skein/mysql";
import { memberRisks } from "../../check/core/value-risks.ts";
import { missingParentRisks } from "../../check/missing-parents.ts";
import { definitionRisks } from "../../check/table-risks.ts";
import { compareDefinition, type Shown, showTable } from "../../compare/definitions.ts";
import { dmErrors } from "../../errors.ts";
import type { Router } from "../../filter/core/router.ts";
import { nameFolding, readServerDefaults } from "../../sync/ddl/server-defaults.ts";
import type { Target } from "../../target/target.ts";

/** For a task that does not replicate, and so compares only once. Certain differences come first. */
export async function tableDifferences(
  { target, router, log }: { readonly target: Target; readonly router: Router; readonly log: Logger },
  tables: Iterable<Shown>,
  signal: AbortSignal,
): Promise<CodedError[]> {
  const warnings: CodedError[] = [];
  const risks: CodedError[] = [];
  const names = { router, foldName: nameFolding(await readServerDefaults(target, signal)) };
  for (const own of tables) {
    const { definition, flavor } = own;
    const { there, warning, doubts } = await target.readTables((connection) => compareDefinition(own, connection, names, signal), signal);
    // Servers print the engine. A dump's definition without one leaves that and other defaults to the target.
    if (warning !== null && definition.engine !== undefined) warnings.push(warning);
    if (there === null) continue;
    risks.push(...(await definitionRisks(definition, there, flavor, target, signal)), ...memberRisks(definition, there), ...doubts);
    const { foreignKeys } = definition;
    if (foreignKeys.length > 0)
      risks.push(...(await target.readTables((server) => missingParentRisks(server, definition, foreignKeys, there, signal), signal)));
    const start = there.columns.find((column) => isRowStart(column) && column.type.name === "bigint");
    if (start === undefined) continue;
    const name = quoteTable(definition.schema, definition.name);
    warnings.push(dmErrors.definitionDiffers([name, [`column ${start.name} gets the target's own transaction ids`]]));
  }
  for (const error of warnings) log.warn("a table differs in the target", { error });
  return [...warnings, ...risks];
}

/** Only the definition is kept of a copied table. The source tells the rest, unless it has changed the table since. */
export async function showCopied(source: Connection, definition: TableDefinition, signal: AbortSignal): Promise<Shown> {
  const present = await showTable(source, definition, signal);
  if (present !== null && JSON.stringify(present.definition) === JSON.stringify(definition)) return present;
  return { flavor: source.flavor, definition, text: "", exactDefaults: null, keyCollations: null };
}
