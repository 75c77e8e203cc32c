/** Texts that are equal whenever the target treats two rows' unique values as equal: see `UniqueKey`. */
import { type ColumnDefinition, type Row, typeFacts } from "@skein/mysql";

interface Fold {
  readonly isExact: boolean;
  readonly read: (row: Row) => string | null | undefined;
}

const plainAscii = /^[\x20-\x7e]*$/;

/** Their ASCII letters are not the bytes that ASCII has for them. */
const unlikeAscii = /^(?:ucs2|utf16|utf32|swe7)/;

/** Whether ASCII texts are equal only if they differ in no more than letter case and trailing spaces. In Lithuanian i is y, and in GBK ~ is. */
export function isPlainForAscii(collation: string): boolean {
  return /^(?:utf8\w{0,3}|ascii|latin1)_(?:general|unicode(?:_520)?|0900|uca1400|swedish)(?:_nopad)?(?:_a[is])?_c[is]$/.test(collation);
}

/** `column` is the target's, and `from` the source's. */
export function foldPart(
  sourceIndex: number,
  from: ColumnDefinition | undefined,
  column: ColumnDefinition | undefined,
  prefixLength: number | undefined,
): Fold {
  if (sourceIndex < 0) return { isExact: true, read: () => "" };
  const collation = column?.type.collation ?? null;
  const isText = column !== undefined && typeFacts[column.type.name].family === "text" && collation !== null && collation !== "binary";
  const isExact = prefixLength === undefined && !isText;
  if (!isText) {
    return {
      isExact,
      read: (row) => {
        const value = row[sourceIndex];
        if (value === null || value === undefined) return value;
        const text = String(value);
        return prefixLength === undefined ? text : text.slice(0, prefixLength);
      },
    };
  }
  const isBinary = collation.endsWith("_bin");
  const isKnown = isPlainForAscii(collation) && !unlikeAscii.test(from?.type.charset ?? "");
  return {
    isExact: false,
    read: (row) => {
      const value = row[sourceIndex];
      if (value === null || value === undefined) return value;
      let text = String(value);
      // Every character has at least one byte, so the first N bytes always lie within an N-character prefix.
      if (prefixLength !== undefined) text = text.slice(0, prefixLength);
      if (!isBinary) {
        if (!isKnown || !plainAscii.test(text)) return undefined; // ß = ss, ä = a: the collation knows, this side does not
        text = text.toLowerCase();
      }
      // A space of UTF-16 or UTF-32 has zero bytes too.
      return text.replace(/[ \0]+$/, "");
    },
  };
}

export function foldOf(parts: readonly Fold[] | null): (row: Row) => string | null | undefined {
  if (parts === null) return () => undefined;
  return (row) => {
    let text = "";
    let isKnown = true;
    for (const { read } of parts) {
      const part = read(row);
      if (part === null) return null;
      if (part === undefined) isKnown = false;
      else text += `${part.length}:${part}`;
    }
    return isKnown ? text : undefined;
  };
}
