import { lowerName } from "@skein/mysql";

/** A table's map key. Names cannot contain a zero byte. */
export function keyOf(schema: string, table: string): string {
  return `${schema}\u0000${table}`;
}

/** For names in logged statements: a server that ignores letter case logs them as they were typed. */
export const foldedKeyOf = (schema: string, table: string): string => lowerName(keyOf(schema, table));
