import { type ColumnType, findColumn, type TableDefinition, typeFacts } from "@skein/mysql";

/**
 * A column to which an ALTER gives another kind of type, and which the target had with another type than the source, as if the user made
 * the table. Each server then converts from its own: a TIMESTAMP by the session's zone, text by its charset, a member by its place.
 */
export function convertedFromOtherType(before: TableDefinition, after: TableDefinition, targetBefore: TableDefinition): string | undefined {
  return before.columns.find(({ name, type }, at) => {
    const renamed = before.columns.length === after.columns.length ? after.columns[at] : undefined;
    const now = (findColumn(after.columns, name) ?? renamed)?.type;
    const there = findColumn(targetBefore.columns, name)?.type;
    return now !== undefined && there !== undefined && kindOf(now) !== kindOf(type) && formOf(there) !== formOf(type);
  })?.name;
}

const kindOf = ({ name }: ColumnType): string => (typeFacts[name].family === "temporal" ? name : typeFacts[name].family);

/** What decides the text, the bytes or the number that a value is converted to. */
function formOf(type: ColumnType): string {
  const kind = typeFacts[type.name].family === "float" ? type.name : kindOf(type);
  return JSON.stringify([kind, type.decimals ?? 0, type.charset?.replace(/^utf8(?:mb[34])?$/, "utf8"), type.members]);
}
