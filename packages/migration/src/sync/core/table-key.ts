/** A table's map key. Names cannot contain a zero byte. */
export function keyOf(schema: string, table: string): string {
  return `${schema}\u0000${table}`;
}
