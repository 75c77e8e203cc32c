/**
 * "Exists" and "does not exist" usually mean that the target has a change already. For a change that moves values to another name,
 * they may mean that old values hold the name, as after a DROP that a filter ignored. Definitions cannot tell the two apart.
 */
import {
  type AlterTable,
  type DdlStatement,
  type QueryEvent,
  quoteIdentifier,
  quoteTable,
  statementRenames,
  statementTables,
  type TableName,
} from "@skein/mysql";
import { dmErrors } from "../../../errors.ts";
import { hasRows } from "../../../live/servers.ts";
import { retiredBy } from "../../../shard/core/change.ts";
import { bytesOf } from "../../../target/core/meta-tables.ts";
import { excerpt } from "../../core/excerpt.ts";
import type { PlaceName } from "../core/written-statement.ts";
import type { DdlHandlerOptions } from "../ddl-options.ts";
import { isMerged } from "./shared-tables.ts";

/**
 * Throws 36061 if the values are still under their old name in the target, and warns if nothing shows where they are. `skipped` has the
 * target's names, and `names` are the statement's tables in the source.
 */
export async function checkSkipped(
  options: DdlHandlerOptions,
  skipped: readonly DdlStatement[],
  names: readonly PlaceName[],
  event: QueryEvent,
  signal: AbortSignal,
): Promise<void> {
  const { tables, target, definitions } = options;
  const find = ({ schema = event.schema, name }: TableName) => tables.presentTargetDefinition(schema, name, signal);
  const refuse = (problem: string) => dmErrors.ddlJob([excerpt(event.sql)], new Error(`${problem}, then resume`));
  for (const part of skipped) {
    const [rename] = statementRenames(part);
    if (rename !== undefined && (await find(rename.from)) !== null) {
      const { from, to } = rename;
      const renamed = names.findLast(({ schema, name }) => options.router.route(schema, name).table === to.name);
      throw refuse(
        renamed !== undefined && (await isMerged(options, renamed, event, signal))
          ? `the target's ${to.name} has the rows of other shards; insert the rows of ${from.name} into it, drop ${from.name}`
          : `the target already has a table named ${to.name}; rename or drop it`,
      );
    }
    if (part.kind === "alterTable") {
      const problem = obstacle(part, (await find(part.table))?.columns ?? []);
      if (problem !== null) throw refuse(problem);
    }
    const moved = rename !== undefined ? "the table" : part.kind === "alterTable" ? replacedColumns(part) : "";
    const [source, there] = [rename === undefined ? names[0] : names.at(-1), rename?.to ?? statementTables(part)[0]];
    if (moved === "" || source === undefined || there === undefined || (await isMerged(options, source, event, signal))) continue;
    if (!(await hasRows(target, bytesOf(quoteTable(there.schema ?? event.schema, there.name)), signal))) continue;
    const name = quoteTable(source.schema, source.name);
    const reason = `the statement that replaced ${moved} was skipped, since the target seemed to have it already`;
    definitions.warn(`${name} ${reason}`, () => dmErrors.rowsInDoubt([name, reason]));
  }
}

/** Null unless the ALTER has certainly not run on a table with these columns. */
function obstacle({ changes }: AlterTable, columns: readonly { readonly name: string }[]): string | null {
  const present = new Set(columns.map(({ name }) => name.toLowerCase()));
  const [given, retired] = [new Set(changes.flatMap(givenBy)), new Set(changes.flatMap(retiredBy))];
  for (const change of changes) {
    if (change.kind === "convertPartitionToTable") return `the target already has a table named ${change.table.name}; rename or drop it`;
    if (change.kind === "convertTableToPartition") return `the target already has a partition named ${change.partition}; drop it`;
    if (change.kind === "addColumn" && !present.has(change.column.name.toLowerCase()))
      return `the target cannot add ${quoteIdentifier(change.column.name)}, since it has or lacks something that the statement names; add it there`;
    const [[from], [to]] = [retiredBy(change), givenBy(change)];
    if (from === undefined || to === undefined || !present.has(from) || given.has(from)) continue;
    return present.has(to) && !retired.has(to)
      ? `the target already has a column named ${quoteIdentifier(to)}; rename or drop it`
      : `the target cannot rename ${quoteIdentifier(from)}, since it has or lacks another part of the statement; make its table as the source's was`;
  }
  return null;
}

/** The columns that get the values of another, or are dropped and added again; empty if there are none. */
function replacedColumns({ changes }: AlterTable): string {
  const retired = new Set(changes.flatMap(retiredBy));
  const replaced = changes.flatMap((change) => givenBy(change).filter((name) => change.kind !== "addColumn" || retired.has(name)));
  return replaced.map((name) => quoteIdentifier(name)).join(", ");
}

/** The name, in lower case, that the change gives to a new or renamed column. */
function givenBy(change: AlterTable["changes"][number]): string[] {
  if (change.kind === "addColumn") return [change.column.name.toLowerCase()];
  if (retiredBy(change).length === 0) return [];
  return change.kind === "renameColumn" ? [change.to.toLowerCase()] : "column" in change ? [change.column.name.toLowerCase()] : [];
}
