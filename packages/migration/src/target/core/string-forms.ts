/** Numbers that a server prints as more than their digits. A column of text or bytes gets what readers of the source have seen. */
import { type ColumnType, isBytesType, isIntegerType, isTextOrBytesType, typeFacts } from "@skein/mysql";

export interface StringForm {
  /** Holds the strings. */
  readonly type: ColumnType;
  readonly of: (number: string) => string;
}

/** Null if the digits are all there is to store. */
export function stringForm(own: ColumnType, there: ColumnType): StringForm | null {
  if (own.name === "bit" && isBytesType(there.name)) {
    const length = Math.ceil((own.length ?? 1) / 8);
    const hexOf = (number: string) => BigInt(number).toString(16);
    return {
      type: { name: "varbinary", length },
      of: (number) => Buffer.from(hexOf(number).padStart(2 * length, "0"), "hex").toString("latin1"),
    };
  }
  if (own.zerofill !== true || !isTextOrBytesType(there.name) || !(isIntegerType(own.name) || own.name === "decimal")) return null;
  const width = (own.length ?? typeFacts[own.name].displayWidths?.[1] ?? 10) + (own.decimals ? 1 : 0);
  return { type: { name: "tinytext", charset: "ascii" }, of: (number) => number.padStart(width, "0") };
}
