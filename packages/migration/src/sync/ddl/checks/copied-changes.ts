/** The copy brings the result of a statement that ran after the prechecks, so neither they nor its translation warn of it. */
import { dialectOf, type QueryEvent, type StatementOutline } from "@skein/mysql";
import { collationRisks, collationsOf } from "../../../check/core/collation-risks.ts";
import { storageRisks } from "../../../check/core/storage-risks.ts";
import { concernedNames } from "../core/written-statement.ts";
import type { DdlHandlerOptions } from "../ddl-options.ts";
import type { SchemaCharsets } from "../schema-charsets.ts";
import { warnOfNewMerge } from "./shared-tables.ts";

export async function warnOfCopiedChanges(
  options: DdlHandlerOptions,
  charsets: Pick<SchemaCharsets, "source">,
  outline: StatementOutline,
  event: QueryEvent,
  signal: AbortSignal,
): Promise<void> {
  const { tables, target, flavor, router, definitions } = options;
  if (!tables.isDuringCopy(event.end) || !/^(?:create|alter|rename) /.test(outline.what)) return;
  const dialect = dialectOf(target);
  for (const { schema, name } of concernedNames(outline, event.schema)) {
    const copied = tables.isWanted(schema, name) && tables.isCopied(schema, name, event.end) ? tables.current(schema, name) : null;
    if (copied === null) continue;
    if (outline.what.startsWith("create table") && !outline.ifExists)
      await warnOfNewMerge(options, { schema, name }, router.route(schema, name), signal);
    if (!tables.originOf(schema, name).isTargetOurs) continue;
    // That of a schema was named by the prechecks, or when the schema got it.
    const usual = (await charsets.source(schema, signal))?.collation;
    const collations = collationsOf(copied).filter((collation) => collation !== usual);
    const storage = flavor === dialect ? [] : storageRisks([copied], dialect);
    for (const risk of [...collationRisks(collations, [flavor], dialect, target.collations), ...storage])
      definitions.warn(risk.detail, () => risk);
  }
}
