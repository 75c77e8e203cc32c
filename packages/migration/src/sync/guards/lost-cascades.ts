/**
 * If one ALTER rebuilds a parent and renames it or its key's column, MySQL's InnoDB may lose track of the children. One server then stops
 * cascading, which no binlog or definition shows, while the other goes on.
 */
import { type AlterChange, quoteTable, statementRenames } from "@skein/mysql";
import { logsCascades } from "../../copy/source/source.ts";
import { dmErrors } from "../../errors.ts";
import { readForeignKeys } from "../../target/foreign-keys.ts";
import type { DdlHandlerOptions } from "../ddl/ddl-options.ts";
import type { LoggedDdl } from "../ddl/logged-ddl.ts";
import { renamesKeyColumn } from "../ddl/rebuilt/renamed-key-columns.ts";
import { isCascading } from "../rows/core/foreign-key-roles.ts";

const mayRebuild = ({ kind }: AlterChange) => !/^(?:rename|changeColumn$|addIndex$|dropIndex$|alter)/.test(kind);

/** Call after the statement has run in the target. */
export async function warnOfLostCascades(options: DdlHandlerOptions, logged: LoggedDdl, signal: AbortSignal): Promise<void> {
  const { flavor, tables, router, target, foldName, definitions } = options;
  const [alter] = flavor === "mysql" && logged.outline?.what === "alter table" ? (logged.tryStatements() ?? []) : [];
  if (alter?.kind !== "alterTable" || !alter.changes.some(mayRebuild)) return;
  const [renamed] = statementRenames(alter);
  const { schema = logged.event.schema, name } = renamed?.to ?? alter.table;
  const route = router.route(schema, name);
  const there = { schema: route.schema, name: route.table };
  if (renamed === undefined && !(await renamesKeyColumn(target, there, alter, ["parent"], signal))) return;
  const inSource = !(await tables.hasLoggedCascades(await options.source(), signal));
  const inTarget = target.flavor === "mysql" && !target.isTiDB && !(await logsCascades(target, signal));
  if (!inSource && !inTarget) return;
  const nameOf = (inSchema: string, table: string) => foldName(quoteTable(inSchema, table));
  const keys = (await readForeignKeys(target, nameOf, signal)).filter(({ parent }) => parent === nameOf(there.schema, there.name));
  const reason = `one ALTER renamed and changed its parent ${quoteTable(schema, name)}, after which InnoDB in the ${inSource ? "source" : "target"} may no longer cascade`;
  for (const { child, onDelete, onUpdate } of keys)
    if (isCascading([onDelete, onUpdate])) definitions.warn(`${child} ${reason}`, () => dmErrors.rowsInDoubt([child, reason]));
}
