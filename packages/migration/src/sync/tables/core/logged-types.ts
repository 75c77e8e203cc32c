/** What the binlog tells about the type that a column had, even without names, signs and charsets. */
import {
  type ColumnDefinition,
  type ColumnType,
  charsetBytesMax,
  columnType,
  isIntegerType,
  isTextOrBytesType,
  isTextType,
  type TableDefinition,
  type TableMap,
  type TypeName,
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

/**
 * Makes room for all that the logged columns can hold. A definition falls behind if an ALTER is skipped or not logged, and a target's equal
 * one would then seem to take every value, so that rows were written leniently and cut.
 */
export function withLoggedRoom(definition: TableDefinition, map: TableMap): TableDefinition {
  const columns = definition.columns.map((column, at): ColumnDefinition => {
    const logged = map.columns[at];
    if (logged === undefined) return column;
    const type = (isTextOrBytesType(column.type.name) ? longerString(column.type, logged) : null) ?? otherScalar(column.type, logged);
    const nullable = column.nullable || (logged.nullable && column.generated === undefined);
    return type === null && nullable === column.nullable ? column : { ...column, type: type ?? column.type, nullable };
  });
  return withColumns(definition, columns);
}

const largeTypes = (family: string) =>
  typeNames.filter((name) => typeFacts[name].family === family && typeFacts[name].bytesMax !== undefined);

/** Null unless the log has a string that takes more bytes. */
function longerString(type: ColumnType, logged: LoggedColumn): ColumnType | null {
  const isText = isTextType(type.name);
  const characterBytes = isText ? charsetBytesMax(type.charset ?? "utf8mb4") : 1;
  const { length = 1, ...unsized } = type;
  const room = typeFacts[type.name].bytesMax ?? length * characterBytes;
  if (logged.type === columnType.blob || logged.type === columnType.blobCompressed) {
    const name = largeTypes(isText ? "text" : "bytes")[logged.meta - 1];
    return name !== undefined && (typeFacts[name].bytesMax ?? 0) > room ? { ...unsized, name } : null;
  }
  const isFixed = logged.type === columnType.string;
  // A compressed value has a byte for its method.
  const bytes = logged.meta - (logged.type === columnType.varcharCompressed ? 1 : 0);
  if ((!isFixed && !strings.includes(logged.type)) || bytes <= room) return null;
  const name: TypeName = isText ? (isFixed ? "char" : "varchar") : isFixed ? "binary" : "varbinary";
  return { ...unsized, name, length: Math.ceil(bytes / characterBytes) };
}

/** The number or time that the log has; null if it has the same, or something else. */
function otherScalar(type: ColumnType, logged: LoggedColumn): ColumnType | null {
  const isUnsigned = logged.unsigned ?? type.unsigned === true;
  const sign = isUnsigned ? { unsigned: true } : {};
  if (logged.type === columnType.newdecimal) {
    const [length, decimals] = [Math.floor(logged.meta / 256), logged.meta % 256];
    const isSame = type.name === "decimal" && (type.length ?? 10) === length && (type.decimals ?? 0) === decimals;
    return isSame ? null : { name: "decimal", length, decimals, ...sign };
  }
  if (logged.type === columnType.bit)
    return type.name === "bit" && (type.length ?? 1) >= logged.meta ? null : { name: "bit", length: logged.meta };
  const name = typeNames.find((each) => {
    const { family, loggedAs } = typeFacts[each];
    return family !== "members" && loggedAs !== undefined && columnType[loggedAs] === logged.type;
  });
  if (name === undefined) return null;
  if (isIntegerType(name)) return name === type.name && isUnsigned === (type.unsigned === true) ? null : { name, ...sign };
  if (mayBeLoggedAs(type, logged)) return null;
  return typeFacts[name].hasClock === true ? { name, decimals: logged.meta } : { name };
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
