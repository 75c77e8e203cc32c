/** What the binlog tells about the type that a column had, even without names, signs and charsets. */
import {
  type ColumnDefinition,
  type ColumnType,
  columnType,
  type TableDefinition,
  type TableMap,
  typeFacts,
  typeNames,
} from "@skein/mysql";

type LoggedColumn = TableMap["columns"][number];

const strings: number[] = [columnType.varchar, columnType.varcharCompressed, columnType.blob, columnType.blobCompressed];
const packedTypes = typeNames.filter((name) => typeFacts[name].packed !== undefined);

/** False only if the binlog rules this type out. */
export function mayBeLoggedAs({ name, length, decimals = 0 }: ColumnType, logged: LoggedColumn): boolean {
  const { family, loggedAs, hasClock, packed } = typeFacts[name];
  if (loggedAs !== undefined) return logged.type === columnType[loggedAs] && (!hasClock || logged.meta === decimals);
  if (family === "decimal") return logged.type === columnType.newdecimal && logged.meta % 256 === decimals;
  if (family === "fixedBytes") return logged.type === columnType.string && logged.meta === (packed?.bytes ?? length ?? 1);
  // A character takes one to four bytes.
  if (name === "char") return logged.type === columnType.string && [1, 2, 3, 4].some((bytes) => logged.meta === bytes * (length ?? 1));
  if (family === "text" || family === "bytes") return strings.includes(logged.type);
  if (family === "json") return logged.type === columnType.json || logged.type === columnType.blob;
  return family !== "bit" || logged.type === columnType.bit;
}

/** Corrects the types under which logged values would change: text that is taken for a number, a UUID or an address, and a DOUBLE for a FLOAT. */
export function withLoggedKinds(definition: TableDefinition, map: TableMap): TableDefinition {
  const columns = definition.columns.map((column, at): ColumnDefinition => {
    const mapped = map.columns[at];
    const logged = mapped?.type ?? -1;
    const { family, packed } = typeFacts[column.type.name];
    const isOtherKind =
      /^(?:integer|decimal|float|bit)$/.test(family) ||
      (packed !== undefined && mapped !== undefined && !mayBeLoggedAs(column.type, mapped));
    if (isOtherKind && (strings.includes(logged) || logged === columnType.string)) return { ...column, type: { name: "longtext" } };
    return column.type.name === "float" && logged === columnType.double ? { ...column, type: { name: "double" } } : column;
  });
  return withColumns(definition, columns);
}

/** The same object if nothing has changed. */
export function withColumns(table: TableDefinition, columns: readonly ColumnDefinition[]): TableDefinition {
  return columns.every((column, at) => column === table.columns[at]) ? table : { ...table, columns };
}

/** The type that a text column of another family stands for, if the binlog has its bytes. */
export function originalOf(text: ColumnType, logged: LoggedColumn): ColumnType | undefined {
  if (text.name === "longtext" && logged.type === columnType.json) return { name: "json" };
  const name = packedTypes.find((each) => {
    const form = typeFacts[each].textForm;
    return form?.name === text.name && form.length === text.length && mayBeLoggedAs({ name: each }, logged);
  });
  return name && { name };
}
