/** The parts of a MERGE table, which its option `UNION=(…)` names. */
import { quoteIdentifier, quoteTable } from "../../core/quote.ts";
import type { TableDefinition } from "../../core/table.ts";
import type { TableName } from "./ast.ts";
import { outlineStatement } from "./outline.ts";

const head = "UNION=";

function namesIn(list: string): TableName[] {
  const names = outlineStatement(`ALTER TABLE t ${head}${list}`, { flavor: "mysql" })?.names ?? [];
  return names.filter(({ role }) => role === "member").map(({ schema, name }) => (schema === undefined ? { name } : { schema, name }));
}

const listOf = (parts: readonly TableName[]) =>
  `(${parts.map(({ schema, name }) => (schema === undefined ? quoteIdentifier(name) : quoteTable(schema, name))).join()})`;

/** `list`: the option's value, with its brackets. */
export const mapUnionList = (list: string, map: (part: TableName) => TableName): string => listOf(namesIn(list).map(map));

/** Servers print a part without its schema if that is the table's. */
export function unionParts({ schema: own, options = [] }: TableDefinition): Required<TableName>[] {
  const option = options.find((each) => each.startsWith(head));
  return option === undefined ? [] : namesIn(option.slice(head.length)).map(({ schema = own, name }) => ({ schema, name }));
}

export function mapUnionParts(table: TableDefinition, map: (part: Required<TableName>) => Required<TableName>): TableDefinition {
  const parts = unionParts(table);
  if (table.options === undefined || parts.length === 0) return table;
  return { ...table, options: table.options.map((option) => (option.startsWith(head) ? head + listOf(parts.map(map)) : option)) };
}
