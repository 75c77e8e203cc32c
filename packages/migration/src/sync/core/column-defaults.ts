/** The values of columns that an insert with a partial row image omits. Servers do log defaults that are expressions. */
import { type ByteString, type ColumnDefinition, type ColumnType, typeFacts, type Value } from "@skein/mysql";
import { hasDoubtfulLiteral, printedText, withEmojiLost } from "../../target/core/emoji.ts";
import { bytesOf } from "../../target/core/meta-tables.ts";

/** The default as the row decoder would return it; undefined if only a server can work it out. */
export function defaultValue({ type, nullable, defaultSql, generated, autoIncrement }: ColumnDefinition): Value | undefined {
  if (generated !== undefined || autoIncrement === true) return undefined;
  if (defaultSql === undefined) return nullable ? null : implicitValue(type);
  if (defaultSql === "NULL") return null;
  const [, bits] = /^b'([01]+)'$/.exec(defaultSql) ?? [];
  if (bits !== undefined) return type.name === "bit" ? wholeNumber(`0b${bits}`) : undefined;
  const [, quoted, number] = /^(?:'((?:[^'\\]|'')*)'|(-?[\d.]+))$/.exec(defaultSql) ?? [];
  const text = quoted?.replaceAll("''", "'") ?? number;
  return text === undefined ? undefined : parsedValue(text, type);
}

/** SQL for the source's default where `defaultValue` has none; null if the target cannot reproduce it. */
export function defaultSqlFor(source: ColumnDefinition, target: ColumnDefinition | undefined): ByteString | null {
  if (source.generated !== undefined || source.autoIncrement === true) return null;
  const { defaultSql, type } = source;
  if (defaultSql === undefined) return target?.defaultSql === undefined && target?.nullable === false ? "DEFAULT" : null;
  if (!/^(?:'|x'|0x|-?\d)/i.test(defaultSql)) return null;
  // The target's own default has all digits and characters, even those that servers do not print.
  const bare = (sql?: string) => (type.name === "float" ? Number(sql?.replaceAll("'", "")) : sql);
  // A DOUBLE would keep the digits that the source's FLOAT rounds away.
  if (type.name === "float" && target?.type.name === "double") return String(Math.fround(Number(bare(defaultSql))));
  if (bare(defaultSql) === bare(target?.defaultSql)) return "DEFAULT";
  if (hasDoubtfulLiteral(source)) return target !== undefined && mayBeSameText(source, target) ? "DEFAULT" : null;
  // A TIMESTAMP in a statement is in its session's time zone, which a definition does not keep.
  if (type.name === "timestamp") return null;
  return (defaultSql.startsWith("'") ? "_utf8mb4" : "") + bytesOf(defaultSql);
}

/** Whether two defaults have emoji or question marks in the same places, and are otherwise equal. */
export function mayBeSameText(one: ColumnDefinition, other: ColumnDefinition): boolean {
  const printed = withEmojiLost(printedText(one));
  return printed.includes("?") && printed === withEmojiLost(printedText(other));
}

/** What a NOT NULL column without a default gets outside strict mode. */
function implicitValue(type: ColumnType): Value | undefined {
  const { name, decimals = 0, members } = type;
  const { family, packed } = typeFacts[name];
  const fraction = decimals === 0 ? "" : `.${"0".repeat(decimals)}`;
  if (family === "integer" || family === "float" || family === "bit") return 0;
  if (family === "decimal") return `0${fraction}`;
  if (family === "text" || family === "bytes" || name === "set") return "";
  if (family === "fixedBytes") return "\0".repeat(packed?.bytes ?? type.length ?? 1);
  if (family === "json") return "null";
  if (name === "enum") return parsedValue(members?.[0] ?? "", type);
  if (family !== "temporal") return undefined;
  return name === "date" ? "0000-00-00" : `${name === "time" ? "" : "0000-00-00 "}00:00:00${fraction}`;
}

const plainAscii = /^[ ->@-~]*$/;

/** A question mark may stand for a character that the server could not print. */
function parsedValue(text: string, { name, charset, members }: ColumnType): Value | undefined {
  const { family } = typeFacts[name];
  if (family === "integer") return /^-?\d+$/.test(text) ? wholeNumber(text) : undefined;
  if (family === "decimal") return text.replace(/^0+(?=\d)/, "");
  // A FLOAT's 19999.99 is printed as 20000.
  if (family === "float") return name === "double" || Number(text) === 0 ? Number(text) : undefined;
  if (family === "temporal") return name !== "timestamp" || text.startsWith("0000") ? text : undefined;
  if (family === "bytes") return plainAscii.test(text) ? text : undefined;
  if (text.includes("?")) return undefined;
  if (family === "members") return members?.includes("") === true ? undefined : bytesOf(text);
  if (family !== "text" || /^(?:ucs2|utf16|utf32)/.test(charset ?? "")) return undefined;
  return plainAscii.test(text) || charset?.startsWith("utf8") === true ? bytesOf(text) : undefined;
}

function wholeNumber(text: string): number | bigint {
  const number = BigInt(text);
  return Number.isSafeInteger(Number(number)) ? Number(number) : number;
}
