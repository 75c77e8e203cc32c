/** "Emoji" stands for every character that three-byte UTF-8 lacks, in which servers print definitions. */
import { type ColumnDefinition, decodeText, unquote } from "@skein/mysql";

const emoji = /[\u{10000}-\u{10ffff}]/gu;

export const withEmojiLost = (text: string): string => text.replaceAll(emoji, "?");

export const hasEmoji = (text: string): boolean => text.search(emoji) >= 0;

export function mayHideEmoji({ type, defaultSql = "" }: ColumnDefinition): boolean {
  return (
    /^(?:utf8mb4|utf16|utf32|gb18030|binary)/.test(type.charset ?? "") &&
    [defaultSql, ...(type.members ?? [])].some((text) => text.includes("?"))
  );
}

/** Only the server can tell such a default's value. */
export function hasDoubtfulLiteral(column: ColumnDefinition): boolean {
  return isShortText(column) && column.defaultSql?.startsWith("'") === true && mayHideEmoji(column);
}

export const isShortText = ({ type }: ColumnDefinition): boolean => /^(?:var)?char$/.test(type.name) && type.charset !== "binary";

/** A literal default as text. MySQL prints one with an emoji in hex. */
export function printedText({ type, defaultSql = "" }: Pick<ColumnDefinition, "type" | "defaultSql">): string {
  if (defaultSql.startsWith("0x") && typeof type.charset === "string")
    return decodeText(Buffer.from(defaultSql.slice(2), "hex"), type.charset);
  return defaultSql.startsWith("'") ? unquote(defaultSql) : defaultSql;
}
