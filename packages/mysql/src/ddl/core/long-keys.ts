/** MariaDB takes keys of any length: it keeps a hidden hash for a unique one, and a prefix for others. MySQL needs both spelled out. */
import { quoteIdentifier } from "../../core/quote.ts";
import type { ColumnDefinition, IndexPart, TableDefinition } from "../../core/table.ts";
import { typeFacts } from "../../core/type-facts.ts";
import type { IndexSpec } from "./ast.ts";
import { charsetBytesMax } from "./collations.ts";
import { findColumn, keyPartBytesMax } from "./table-builder.ts";

/** The same object if MySQL takes the key as it is. */
export function withShortParts(index: IndexSpec, { columns }: TableDefinition): IndexSpec {
  if (index.kind !== "unique" && index.kind !== "index") return index;
  const whole = index.parts.map(({ column, prefixLength }) => (prefixLength === undefined ? findColumn(columns, column ?? "") : undefined));
  const sizes = whole.map((column) => (column === undefined ? 0 : keyBytes(column)));
  const areLongTogether = sizes.filter((size) => size <= keyPartBytesMax).reduce((sum, size) => sum + size, 0) > keyPartBytesMax;
  const bytesMax = index.kind === "unique" && areLongTogether ? hashBytes : keyPartBytesMax;
  const parts = index.parts.map((part, at) => {
    const column = whole[at];
    if (column === undefined || keyBytes(column) <= bytesMax) return part;
    return index.kind === "unique" ? hashOf(column) : { ...part, prefixLength: longestPrefix(column) };
  });
  if (parts.every((part, at) => part === index.parts[at])) return index;
  const { using: _, ...rest } = index;
  const name = index.name ?? (index.kind === "unique" ? index.parts[0]?.column : null);
  return { ...rest, parts, ...(name == null ? {} : { name }) };
}

/** The part's column, also if `withShortParts` has put a hash in its place. */
export function keyedColumn({ column, expression = "" }: IndexPart): string | null {
  return (
    column ??
    /^\(?unhex\(sha2\((?:weight_string\()?(?:rtrim\()?`((?:[^`]|``)+)`\)*,256\)+$/.exec(expression)?.[1]?.replaceAll("``", "`") ??
    null
  );
}

const hashBytes = 32;

/** Counts only strings. No TEXT or BLOB fits a key whole. */
function keyBytes({ type: { name, length = 1, charset } }: ColumnDefinition): number {
  if (/text$|blob$/.test(name)) return Number.POSITIVE_INFINITY;
  return /char$|binary$/.test(name) ? length * charsetBytesMax(charset ?? "binary") : 0;
}

function longestPrefix({ type: { name, charset } }: ColumnDefinition): number {
  return Math.floor(Math.min(keyPartBytesMax, typeFacts[name].bytesMax ?? keyPartBytesMax) / charsetBytesMax(charset ?? "binary"));
}

function hashOf({ name, type: { collation } }: ColumnDefinition): IndexPart {
  const value = quoteIdentifier(name);
  const compared = typeof collation !== "string" ? value : `weight_string(${collation.includes("_nopad_") ? value : `rtrim(${value})`})`;
  return { column: null, expression: `unhex(sha2(${compared},256))` };
}
