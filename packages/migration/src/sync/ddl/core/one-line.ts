/** Quoted names and texts, or white space between them. */
const parts = /('(?:[^'\\]|''|\\.)*'|`(?:[^`]|``)*`|"(?:[^"\\]|""|\\.)*")|\s+/gs;

/** A statement on one line; names and texts keep every blank. */
export function oneLine(sql: string): string {
  return sql.replaceAll(parts, (_, quoted: string | undefined) => quoted ?? " ");
}
