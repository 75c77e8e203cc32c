/**
 * Changes that the source's engine cascades are in no binlog, so the target repeats them with foreign key checks on.
 *
 *   cascades    joined by a cascading key: changes keep their order, and updates and deletes are checked
 *   neighbour   joined to such a table by another key: changes keep their order, because those checks read its rows
 */
export type ForeignKeyRole = "cascades" | "neighbour" | "none";

export interface ForeignKeyLink {
  readonly tables: readonly [child: string, parent: string];
  readonly cascades: boolean;
}

export function foreignKeyRoles(links: readonly ForeignKeyLink[]): Map<string, ForeignKeyRole> {
  const cascading = new Set(links.flatMap(({ tables, cascades }) => (cascades ? tables : [])));
  const joined = links.flatMap(({ tables }) => (tables.some((table) => cascading.has(table)) ? tables : []));
  return new Map(joined.map((table) => [table, cascading.has(table) ? "cascades" : "neighbour"]));
}

/** By a key's ON DELETE and ON UPDATE rules. */
export const isCascading = (rules: readonly (string | undefined)[]): boolean => rules.some((rule) => /^(?:CASCADE|SET)/i.test(rule ?? ""));
