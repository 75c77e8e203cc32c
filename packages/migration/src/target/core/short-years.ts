/**
 * MariaDB's YEAR(2) stores a whole year, but prints and compares two digits of it. Only `YEAR()` tells the century, and it calls the zero
 * 1900. That is also the way to store the zero, since 0 means 2000.
 */
import type { ByteString, ColumnType, Value } from "@skein/mysql";

export const isShortYear = (type: ColumnType | undefined): boolean => type?.name === "year" && type.length === 2;

export const wholeYear = (column: ByteString): ByteString => `YEAR(${column})`;

/** A logged value as `wholeYear` gives it, and as it is written. */
export const shortYearLiteral = (value: Value): ByteString => (String(value) === "0" ? "1900" : String(value));
