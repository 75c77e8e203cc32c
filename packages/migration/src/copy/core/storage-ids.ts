/** InnoDB's ids stay with the rows when a table or partition gets another name, and change when it is rebuilt, emptied or imported. */
import type { TableName } from "./snapshot-groups.ts";

/** Letters that file names spell in a two-character code of the server's own. Tables that differ only in these share their ids. */
const shortCoded = /[\u00c0-\u05ff\u1e00-\u1fff\u2160-\u217f\u24b0-\u24ef\uff20-\uff5f]/g;

/**
 * Returns the ids of a table and its partitions as one text, which is empty for other engines.
 *
 * @param rows NAME, such as `my@002ddb/t#P#p0`, and TABLE_ID
 */
export function storageIds(rows: readonly (readonly (string | null)[])[]): (table: TableName) => string {
  const ids = Map.groupBy(rows, ([name]) => {
    const [schema = "", table = ""] = (name ?? "").split(/[/#]/, 2).map(decoded);
    return keyOf({ schema, table });
  });
  return (table) =>
    (ids.get(keyOf(table)) ?? [])
      .map((row) => row.join("="))
      .sort()
      .join();
}

function decoded(fileName: string): string {
  return fileName
    .replace(/@@@$/, "")
    .replaceAll(/@(?:([0-9a-f]{4})|..)/g, (_all, hex?: string) =>
      hex === undefined ? "?" : String.fromCharCode(Number.parseInt(hex, 16)),
    );
}

/** InnoDB may keep names in lower case. */
function keyOf({ schema, table }: TableName): string {
  return `${schema}\u0000${table}`.replaceAll(shortCoded, "?").toLowerCase();
}
