import { type ByteString, decodeText, quoteByteString, type ResultSet, readsBytes } from "@skein/mysql";
import { bytesOf, textOf } from "./meta-tables.ts";

const binaryDefault = /^( {2}`(?:[^`]|``)+` (?:var)?binary\(\d+\)[^'\n]* DEFAULT )'((?:[^'\\]|''|\\.)*)'/gm;
const unescaped: Readonly<Record<string, string>> = { 0: "\0", n: "\n", r: "\r", Z: "\x1a" };

export const stringOrName = /(?:\b_(\w+) ?)?'((?:[^'\\]|''|\\.)*)'|`[^`]*`/gs;
const nonAscii = /[\x80-\xff]/;

/** Decodes the result of SHOW CREATE TABLE. MariaDB prints binary defaults as raw bytes, which need not be UTF-8. */
export function shownTable(bytes: ByteString): string {
  if (!nonAscii.test(bytes)) return bytes;
  const inHex = (whole: string, head: string, literal: string) =>
    nonAscii.test(literal) ? `${head}0x${bytesIn(literal).toString("hex")}` : whole;
  return textOf(bytes.replaceAll(binaryDefault, inHex).split("\n").map(withUnicodeStrings).join("\n"));
}

/**
 * MySQL prints the strings of an expression in the charset of the session that defined it, or after an ALTER in that of the column they
 * meet. They become Unicode, or hex where their bytes matter.
 */
function withUnicodeStrings(line: ByteString): ByteString {
  const code = line.replaceAll(stringOrName, "");
  const needsBytes = /^ +\w*(?:binary|blob)\b| collate /.test(code) || readsBytes(code);
  return line.replaceAll(stringOrName, (whole, charset: string | undefined, literal: string) => {
    if (charset === undefined || charset.startsWith("utf8") || !nonAscii.test(literal)) return whole;
    const bytes = bytesIn(literal);
    const keepsBytes = needsBytes || charset === "binary";
    const text = decodeText(bytes, keepsBytes ? null : charset);
    if (text.includes("\ufffd")) return `${charset === "binary" ? "" : `_${charset} `}0x${bytes.toString("hex")}`;
    return text === bytes.toString() ? whole : `_utf8mb4${quoteByteString(bytesOf(text))}`;
  });
}

function bytesIn(literal: ByteString): Buffer {
  return Buffer.from(
    literal.replaceAll(/['\\](.)/g, (_, escaped: string) => unescaped[escaped] ?? escaped),
    "latin1",
  );
}

/** Null if the name belongs to a view. */
export function tableText({ columns, rows }: Pick<ResultSet, "columns" | "rows">): string | null {
  return columns[0]?.name === "View" ? null : (rows[0]?.[1] ?? null);
}

/** The column of a printed check that does nothing but stand for the type JSON. */
export function jsonCheckedColumn(check: string): string | undefined {
  return /^\(?json_valid\(`((?:[^`]|``)+)`\)\)?$/i.exec(check)?.[1]?.replaceAll("``", "`");
}
