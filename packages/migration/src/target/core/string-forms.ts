/** Numbers that one side keeps as text or bytes: how they are stored there, and how they are found. */
import {
  type ByteString,
  type ColumnType,
  isBytesType,
  isExactNumberType,
  isTextOrBytesType,
  quoteByteString,
  typeFacts,
} from "@skein/mysql";

export interface StringForm {
  /** Holds the strings. */
  readonly type: ColumnType;
  readonly of: (number: string) => string;
}

/** What readers of the source have seen of a number. Null if that is just its digits. */
export function stringForm(own: ColumnType, there: ColumnType): StringForm | null {
  if (own.name === "bit" && isBytesType(there.name)) {
    const length = Math.ceil((own.length ?? 1) / 8);
    const hexOf = (number: string) => BigInt(number).toString(16);
    return {
      type: { name: "varbinary", length },
      of: (number) => Buffer.from(hexOf(number).padStart(2 * length, "0"), "hex").toString("latin1"),
    };
  }
  if (own.zerofill !== true || !isTextOrBytesType(there.name) || !isExactNumberType(own.name)) return null;
  const width = (own.length ?? typeFacts[own.name].displayWidths?.[1] ?? 10) + (own.decimals ? 1 : 0);
  return { type: { name: "tinytext", charset: "ascii" }, of: (number) => number.padStart(width, "0") };
}

/** Text that is safe without quotes. */
export const plainDecimal = /^-?\d+(?:\.\d+)?$/;

/**
 * Servers compare a number with a text as doubles, which takes long ids for equal, so a value is sought in the kind of the column `there`.
 * Null if both columns are of one kind. The function returns null for a text that is no number.
 */
export function literalOfOtherKind(own: ColumnType, there: ColumnType): ((value: string) => ByteString | null) | null {
  if (own.name === "bit" && isBytesType(there.name)) return null;
  if (/^(?:integer|decimal|bit|temporal)$/.test(typeFacts[own.name].family) && isTextOrBytesType(there.name))
    return (value) => `_ascii${quoteByteString(value)}`;
  return isExactNumberType(there.name) && !isExactNumberType(own.name) ? (value) => (plainDecimal.test(value) ? value : null) : null;
}
