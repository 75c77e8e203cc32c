/** A change through a MERGE table is logged under that table's name, although the rows are those of its parts. */
import type { CodedError } from "@skein/base";
import { quoteTable, unionParts } from "@skein/mysql";
import { listTables } from "../copy/source/source.ts";
import { dmErrors } from "../errors.ts";
import { readTables, type Source } from "./source-facts.ts";

/** For the MERGE tables that the task leaves out while it migrates a part of them. */
export async function outsideUnionRisks({ connection, tables }: Source, signal: AbortSignal): Promise<CodedError[]> {
  if (!tables.some(({ definition }) => /^myisam$/i.test(definition?.engine ?? ""))) return [];
  const migrated = new Set(tables.map(({ schema, table }) => quoteTable(schema, table)));
  const outside = (await listTables(connection, signal)).filter(
    ({ schema, table, kind }) => kind === "merge" && !migrated.has(quoteTable(schema, table)),
  );
  return (await readTables(connection, outside, signal)).flatMap(({ schema, table, definition }) => {
    const part = (definition === null ? [] : unionParts(definition))
      .map((member) => quoteTable(member.schema, member.name))
      .find((name) => migrated.has(name));
    return part === undefined ? [] : dmErrors.outsideUnion([quoteTable(schema, table), part]);
  });
}
