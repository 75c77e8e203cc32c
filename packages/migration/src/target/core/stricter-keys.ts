/**
 * Detects unique keys in the target that treat distinct source rows as equal, where REPLACE would silently lose one. Both the copy and
 * replication check this before writing.
 */

import {
  type ColumnType,
  comparedParts,
  type DdlDialect,
  type IndexDefinition,
  isNoPad,
  isUnique,
  mapCollation,
  type ServerFlavor,
  type TableDefinition,
  typeFacts,
} from "@skein/mysql";
import { computed, inputsOf, isReproducible } from "../../check/core/dependencies.ts";

type Part = IndexDefinition["parts"][number];

interface Servers {
  readonly source: ServerFlavor;
  readonly target: DdlDialect;
}

export function hasStricterKey(source: TableDefinition, target: TableDefinition, servers: Servers): boolean {
  const [own, there] = [columnsOf(source), columnsOf(target)];
  /** The target computes these by itself: from the columns that they read, some of which it computes too. */
  const isComputedAlike = ({ column, expression = "" }: Part): boolean => {
    const value = column === null ? computed(expression) : there.get(column.toLowerCase());
    if (value === undefined) return true;
    const inputs = inputsOf(value, target.columns);
    return (
      [value, ...inputs].every((each) => each.generated === undefined || isReproducible(each, target.columns)) &&
      inputs.every(({ name, type }) => keepsDifferences(own.get(name.toLowerCase())?.type ?? type, type, servers))
    );
  };
  /** Values that differ in the source's part differ in the target's. */
  const tellsApart = (from: Part, to: Part): boolean => {
    if (from.column === null || to.column === null) return from.column === to.column && plain(from) === plain(to);
    if (from.column.toLowerCase() !== to.column.toLowerCase()) return false;
    if (to.prefixLength !== undefined && (from.prefixLength ?? Number.POSITIVE_INFINITY) > to.prefixLength) return false;
    const [type, typeThere] = [own.get(from.column.toLowerCase())?.type, there.get(to.column.toLowerCase())?.type];
    return type === undefined || typeThere === undefined || keepsDifferences(type, typeThere, servers);
  };
  /** Ids that the target generates itself never collide. */
  const isOwnNumber = ({ column }: Part) =>
    column !== null && !own.has(column.toLowerCase()) && there.get(column.toLowerCase())?.autoIncrement === true;
  const keys = uniqueKeys(source, servers.source);
  return uniqueKeys(target, servers.target).some(
    (parts) =>
      !parts.some(isOwnNumber) &&
      !keys.some((key) => key.every((part) => parts.some((one) => tellsApart(part, one) && isComputedAlike(one)))),
  );
}

function uniqueKeys(table: TableDefinition, dialect: DdlDialect): (readonly Part[])[] {
  return table.indexes.filter(isUnique).map((index) => (dialect === "mariadb" ? comparedParts(index, table) : index.parts));
}

/** For a table that is yet to be created from the source's definition. `known`: the target's collations, if it lists them. */
export function getsStricterKey(source: TableDefinition, servers: Servers, known?: ReadonlySet<string>): boolean {
  const columns = source.columns.map((column) => {
    const { collation } = column.type;
    return collation == null
      ? column
      : { ...column, type: { ...column.type, collation: mapCollation(collation, servers.target, known).name } };
  });
  return hasStricterKey(source, { ...source, columns }, servers);
}

/** As written, and as a server prints it. */
function plain({ expression }: Part): string {
  return (expression ?? "").replaceAll(/[\s`()]/g, "").toLowerCase();
}

function columnsOf({ columns }: TableDefinition) {
  return new Map(columns.map((column) => [column.name.toLowerCase(), column]));
}

function keepsDifferences(own: ColumnType, there: ColumnType, { source, target }: Servers): boolean {
  const to = collationOf(there);
  if (to === null || !/^(?:text|bytes|fixedBytes)$/.test(typeFacts[own.name].family)) return true;
  const from = collationOf(own) ?? "binary";
  // MySQL takes the second byte of an extended Hangul syllable for a letter, and ignores its case.
  if (from === to && to === "euckr_korean_ci") return source === "mysql" || target === "mariadb";
  // MariaDB's 0900 collations are other names for its own, which follow a later Unicode than MySQL's, and pad a CHAR in an index.
  if (from === to) return !([source, target].includes("mariadb") && /_0900_a/.test(to)) && !isUnicodeCroatian(to);
  // 'a' and 'a ' are one value where texts are padded.
  if (!isNoPad(to) && isNoPad(from)) return false;
  // Even the nearest collation of another family treats some texts as equal that the source's does not.
  if (to !== "binary" && !to.endsWith("_bin")) return false;
  return charsetOf(from) === charsetOf(to) || convertsOneToOne.test(charsetOf(from));
}

/** Each family has its own rules under these names. */
export const isUnicodeCroatian = (collation: string): boolean => /^u\w+_croatian_ci$/.test(collation);

/** Others, such as cp932, have several codes for one character. */
const convertsOneToOne = /^(?:utf.*|ucs2|latin1|ascii|binary)$/;

const charsetOf = (collation: string) => collation.replace(/_.*/, "");

/** The normalised collation; null for types that have none. */
function collationOf({ name, collation }: ColumnType): string | null {
  return typeFacts[name].family === "text" ? (collation?.toLowerCase().replace(/^utf8_/, "utf8mb3_") ?? null) : null;
}
