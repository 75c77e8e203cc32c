/** What a column can no longer hold after its type has changed. */
import type { ColumnType } from "../../core/table.ts";
import { isTextOrBytesType, typeFacts } from "../../core/type-facts.ts";
import { charsetBytesMax } from "./collations.ts";

const largeBytesMax = [8, 16, 24, 32].map((bits) => 2 ** bits - 1);

const familyOf = ({ name }: ColumnType) => typeFacts[name].family;
const isString = (type: ColumnType) => isTextOrBytesType(type.name);

/** Whether some old value is too large, too small or too long for the new type, or is not of its kind. */
export function losesRange(old: ColumnType, now: ColumnType): boolean {
  // CHAR holds no trailing spaces.
  if (isString(now)) return lengthAs(old, now) > capacityOf(now) || (now.name === "char" && isString(old) && old.name !== "char");
  const [from, to] = [rangeOf(old), rangeOf(now)];
  if (from !== null && to !== null) return to.lowest > from.lowest || to.highest < from.highest;
  if (old.members !== undefined && now.members !== undefined)
    return (old.name === "set" && now.name === "enum") || new Set([...old.members, ...now.members]).size > new Set(now.members).size;
  if (old.name === now.name) return now.length !== undefined && now.length < (old.length ?? 0);
  if (now.name === "geometry") return familyOf(old) !== "geometry";
  // MariaDB's JSON is a LONGTEXT.
  if (now.name === "json") return old.name !== "longtext";
  // A TIMESTAMP holds fewer years than the other types with a date.
  return !(typeFacts[old.name].hasDate && typeFacts[now.name].hasDate && now.name !== "timestamp");
}

/** Whether the new type rounds or cuts digits of some old value. */
export function losesPrecision(old: ColumnType, now: ColumnType): boolean {
  const isNumeric = rangeOf(old) !== null && rangeOf(now) !== null;
  if (!isNumeric && (familyOf(old) !== "temporal" || familyOf(now) !== "temporal")) return false;
  return fractionDigits(now) < fractionDigits(old) || (typeFacts[now.name].digits ?? Infinity) < significantDigits(old);
}

/** Null if it is not a number. */
function rangeOf(type: ColumnType): { readonly lowest: number; readonly highest: number } | null {
  const { name, length, decimals } = type;
  const isUnsigned = type.unsigned === true || type.zerofill === true;
  const { bits, highest: floatHighest = Number.MAX_VALUE } = typeFacts[name];
  if (bits !== undefined)
    return isUnsigned ? { lowest: 0, highest: 2 ** bits - 1 } : { lowest: -(2 ** (bits - 1)), highest: 2 ** (bits - 1) - 1 };
  if (name === "bit") return { lowest: 0, highest: 2 ** (length ?? 1) - 1 };
  if (name !== "decimal" && familyOf(type) !== "float") return null;
  const isCounted = name === "decimal" || decimals !== undefined;
  const highest = isCounted ? 10 ** ((length ?? 10) - (decimals ?? 0)) - 1 : floatHighest;
  return { lowest: isUnsigned ? 0 : -highest, highest };
}

/** A date has less than whole seconds. */
function fractionDigits(type: ColumnType): number {
  return type.name === "date" ? -1 : (type.decimals ?? (familyOf(type) === "float" ? Infinity : 0));
}

function significantDigits(type: ColumnType): number {
  return typeFacts[type.name].digits ?? Math.ceil(Math.log10((rangeOf(type)?.highest ?? 0) + 1)) + (type.decimals ?? 0);
}

/** `BLOB(100)` stands for the smallest type that holds 100 bytes. */
function capacityOf({ name, length }: ColumnType): number {
  const { bytesMax } = typeFacts[name];
  if (bytesMax === undefined) return length ?? 1;
  return length ? (largeBytesMax.find((each) => each >= length) ?? bytesMax) : bytesMax;
}

/** The longest old value, in the unit in which the new string type counts. */
function lengthAs(old: ColumnType, now: ColumnType): number {
  const { bytesMax, textForm, displayWidths, textLength = 0 } = typeFacts[old.name];
  const fraction = old.decimals ? old.decimals + 1 : 0;
  const countsBytes = familyOf(now) !== "text" || typeFacts[now.name].bytesMax !== undefined;
  if (isString(old)) return bytesMax ?? (old.length ?? 1) * (countsBytes && old.charset != null ? charsetBytesMax(old.charset) : 1);
  if (old.members !== undefined)
    return old.name === "set" ? old.members.join().length : old.members.reduce((most, { length }) => Math.max(most, length), 0);
  if (displayWidths !== undefined) return displayWidths[old.unsigned === true ? 1 : 0];
  if (familyOf(old) === "temporal") return textLength + fraction;
  if (old.name === "decimal") return (old.length ?? 10) + 2;
  if (old.name === "year") return textLength;
  return textForm?.length ?? (rangeOf(old) === null ? (typeFacts.longtext.bytesMax ?? 0) : 23);
}
