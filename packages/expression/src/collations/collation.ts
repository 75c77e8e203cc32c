import { valueErrors } from "../errors.ts";
import { latin1Bytes } from "./charset.ts";
import { codePointTable } from "./code-point-table.ts";
import * as measured from "./measured-tables.ts";
import { byteOrder, paddedByteOrder, paddedWeightOrder, type TextOrder, weightOrder } from "./text-order.ts";

export interface Collation extends TextOrder {
  readonly name: string;
  /** Its number in the MySQL protocol. */
  readonly id: number;
  readonly charset: string;
  readonly isDefault: boolean;
  /** Bytes of the charset's longest character. */
  readonly bytesMax: number;
}

const general = paddedWeightOrder(codePointTable(measured.general));
const unicode4 = paddedWeightOrder(codePointTable(measured.unicode4));
const unicode5 = paddedWeightOrder(codePointTable(measured.unicode5));
const unicode14 = paddedWeightOrder(codePointTable(measured.unicode14));
const letters = codePointTable(measured.unicode9Letters);
const accents = codePointTable(measured.unicode9Accents);

/** The first one is the default. */
function ofCharset(charset: string, bytesMax: number, list: readonly [name: string, id: number, order: TextOrder][]): Collation[] {
  return list.map(([name, id, order], at) => ({ name, id, charset, bytesMax, isDefault: at === 0, ...order }));
}

export const collations: readonly Collation[] = [
  ...ofCharset("ascii", 1, [
    ["ascii_general_ci", 11, general],
    ["ascii_bin", 65, paddedByteOrder],
  ]),
  ...ofCharset("binary", 1, [["binary", 63, byteOrder]]),
  ...ofCharset("latin1", 1, [
    ["latin1_swedish_ci", 8, paddedWeightOrder(codePointTable(measured.latin1Swedish))],
    ["latin1_bin", 47, paddedWeightOrder(latin1Bytes)],
    ["latin1_general_ci", 48, paddedWeightOrder(codePointTable(measured.latin1General))],
    ["latin1_general_cs", 49, paddedWeightOrder(codePointTable(measured.latin1GeneralCase))],
  ]),
  ...ofCharset("utf8mb3", 3, [
    ["utf8mb3_general_ci", 33, general],
    ["utf8mb3_bin", 83, paddedByteOrder],
    ["utf8mb3_uca1400_ai_ci", 2048, unicode14],
    ["utf8mb3_unicode_520_ci", 214, unicode5],
    ["utf8mb3_unicode_ci", 192, unicode4],
  ]),
  ...ofCharset("utf8mb4", 4, [
    ["utf8mb4_0900_ai_ci", 255, weightOrder(letters)],
    ["utf8mb4_0900_as_ci", 305, weightOrder(letters, accents)],
    ["utf8mb4_0900_as_cs", 278, weightOrder(letters, accents, codePointTable(measured.unicode9Case))],
    ["utf8mb4_0900_bin", 309, byteOrder],
    ["utf8mb4_bin", 46, paddedByteOrder],
    ["utf8mb4_general_ci", 45, general],
    ["utf8mb4_uca1400_ai_ci", 2304, unicode14],
    ["utf8mb4_unicode_520_ci", 246, unicode5],
    ["utf8mb4_unicode_ci", 224, unicode4],
  ]),
];

const byName = new Map(collations.map((collation) => [collation.name, collation]));
const canonicalName = (name: string): string => name.toLowerCase().replace(/^utf8(?=_|$)/, "utf8mb3");

export function collationNamed(name: string): Collation {
  const collation = byName.get(name) ?? byName.get(canonicalName(name));
  if (collation === undefined) throw valueErrors.unknownCollation(name);
  return collation;
}

export function collationOfCharset(charset: string): Collation {
  const collation = collations.find((each) => each.isDefault && each.charset === canonicalName(charset));
  if (collation === undefined) throw valueErrors.unknownCharset(charset);
  return collation;
}

export const charsetOf = (type: { readonly collation: string }): string => collationNamed(type.collation).charset;
