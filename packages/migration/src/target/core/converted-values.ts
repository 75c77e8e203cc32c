/** Values that a column of another kind takes without an error, even in strict mode, but stores as other values. */
import { type ColumnType, decodeText, typeFacts, type Value } from "@skein/mysql";

const characterBytesMax = 4;
const wideSpaces: Readonly<Record<string, string>> = { ucs2: "\0 ", utf16: "\0 ", utf16le: " \0", utf32: "\0\0\0 " };

/** The bytes of a space in a column of this type. */
export const spaceOf = ({ charset }: ColumnType): string => wideSpaces[charset ?? ""] ?? " ";

/** Null if no value of the type `own` becomes another in the type `there`. */
export function becomesOther(own: ColumnType, there: ColumnType): ((value: Value) => boolean) | null {
  const isConverted = conversionOf(own, there);
  return isConverted && ((value) => value !== null && isConverted(String(value)));
}

function conversionOf(own: ColumnType, there: ColumnType): ((value: string) => boolean) | null {
  const [from, to] = [typeFacts[own.name], typeFacts[there.name]];
  if (from.family === "members" && to.family === "members") return namesOtherMember(own, there);
  if (own.name === there.name) return null;
  // 5 becomes 2005.
  if (there.name === "year") return (value) => !/^\d{4}$/.test(value);
  if (from.family === "temporal" && to.family === "temporal") return from.hasDate === to.hasDate ? null : () => true;
  if (to.family === "members") return becomesMember(own, there);
  if (from.family === "text" && to.family === "decimal") return (value) => /^[-+]?0\d/.test(value) || hasDigitsBeyond(value, there);
  if (from.family === "text" && there.name === "date") return (value) => /[ T][\d:.]*[1-9]/.test(value);
  if (from.family === "text" && to.hasClock === true) return (value) => hasDigitsBeyond(value, there);
  const isVariable = (from.family === "text" || from.family === "bytes") && from.padding === undefined;
  if (isVariable && to.padding === "spaces") return (value) => value.endsWith(spaceOf(own));
  if (isVariable && to.padding === "zeros") return (value) => value.length < (there.length ?? 1);
  return from.family === "text" && to.family === "text" ? losesWhiteSpace(own, there) : null;
}

/** A number picks a member by its place, and so does text that names none. Text may also name one in another spelling. */
function becomesMember(own: ColumnType, { name, members = [] }: ColumnType): ((value: string) => boolean) | null {
  const { family } = typeFacts[own.name];
  if (family === "integer" || family === "decimal" || family === "float")
    return (value) => members[name === "enum" ? Number(value) - 1 : Math.log2(Number(value))] !== value;
  if (family !== "text") return null;
  const named = (text: string) => (name === "enum" ? [text] : text === "" ? [] : text.split(","));
  return (value) => !named(textOf(value, own)).every((member) => members.includes(member));
}

/** Copies and replication have members in different charsets, so only those in ASCII are told apart. */
function namesOtherMember(own: ColumnType, { members = [] }: ColumnType): ((value: string) => boolean) | null {
  const lacking = new Set((own.members ?? []).filter((member) => /^[ ->@-~]+$/.test(member) && !members.includes(member)));
  // Strict mode refuses the others by itself.
  const isTaken = (member: string) => /^\d+$/.test(member) || members.some((each) => each.toLowerCase() === member.toLowerCase());
  const taken = new Set(lacking.values().filter(isTaken));
  return taken.size === 0 ? null : (value) => (own.name === "set" ? value.split(",") : [value]).some((member) => taken.has(member));
}

function hasDigitsBeyond(value: string, { decimals = 0 }: ColumnType): boolean {
  return /[1-9]/.test(/\.(\d+)$/.exec(value)?.[1]?.slice(decimals) ?? "");
}

/** A TEXT cuts what exceeds its bytes, if that is white space. */
function losesWhiteSpace(own: ColumnType, there: ColumnType): ((value: string) => boolean) | null {
  const { bytesMax } = typeFacts[there.name];
  if (bytesMax === undefined || (typeFacts[own.name].bytesMax ?? (own.length ?? 1) * characterBytesMax) <= bytesMax) return null;
  return (value) => {
    if (value.length * characterBytesMax <= bytesMax) return false;
    const text = textOf(value, own);
    const converted = there.charset?.startsWith("utf8") === true ? Buffer.byteLength(text) : text.length;
    return /[\t-\r ]/.test(text.slice(-1)) && (own.charset === there.charset ? value.length : converted) > bytesMax;
  };
}

const textOf = (bytes: string, { charset }: ColumnType): string => decodeText(Buffer.from(bytes, "latin1"), charset ?? null);
