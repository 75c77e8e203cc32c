/** ENUM and SET values are held by name. Their numbers decide how they sort and what they are in arithmetic. */
import type { ByteString } from "@skein/mysql";
import { trimTrailingSpaces } from "../collations/charset.ts";
import { collationNamed } from "../collations/collation.ts";
import { toInteger } from "./exact.ts";
import type { SqlType } from "./sql-type.ts";
import type { Integer } from "./value.ts";

export interface Members {
  /** Unknown names count as 0. */
  numberOf(names: ByteString): Integer;
  /** Unknown positions and bits are left out. */
  namesOf(number: Integer): ByteString;
  hasNames(names: ByteString): boolean;
  hasNumber(number: Integer): boolean;
}

export function membersOf(type: SqlType): Members {
  const names = type.members ?? [];
  const { compare } = collationNamed(type.collation);
  const positions = new Map(names.map((name, at) => [name, at + 1]));
  const position = (name: ByteString) => positions.get(name) ?? names.findIndex((each) => compare(each, name) === 0) + 1;
  if (type.name === "enum") {
    const numberOf = (name: ByteString) => position(trimTrailingSpaces(name));
    return {
      numberOf,
      namesOf: (number) => names[Number(number) - 1] ?? "",
      hasNames: (name) => numberOf(name) > 0,
      hasNumber: (number) => number >= 1 && number <= names.length,
    };
  }
  const listed = (list: ByteString) => (list === "" ? [] : trimTrailingSpaces(list).split(",").map(position));
  return {
    numberOf: (list) => toInteger(listed(list).reduce((bits, at) => bits | (1n << BigInt(at)), 0n) >> 1n),
    namesOf: (bits) => names.filter((_, at) => ((BigInt(bits) >> BigInt(at)) & 1n) === 1n).join(","),
    hasNames: (list) => !listed(list).includes(0),
    hasNumber: (bits) => bits >= 0 && bits < 2 ** names.length,
  };
}
