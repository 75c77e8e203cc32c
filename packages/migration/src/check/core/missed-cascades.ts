/**
 * MySQL's own cascades (9.6 and later, without `innodb_native_foreign_keys`) are not InnoDB's. Once a delete has gone on from a table to
 * its children, the same statement may skip that table when it gets there again, by another key or round a cycle.
 */

import { quoteTable, type TableDefinition } from "@skein/mysql";

export interface DeleteLink {
  readonly child: string;
  readonly parent: string;
  readonly onDelete: string | undefined;
}

/** The foreign keys among these tables, by quoted names. */
export function deleteLinks(tables: readonly TableDefinition[]): DeleteLink[] {
  const names = new Set(tables.map(({ schema, name }) => quoteTable(schema, name)));
  return tables.flatMap(({ schema, name, foreignKeys }) =>
    foreignKeys.flatMap(({ referencedSchema, referencedTable, onDelete }) => {
      const parent = quoteTable(referencedSchema ?? schema, referencedTable);
      return names.has(parent) ? { child: quoteTable(schema, name), parent, onDelete } : [];
    }),
  );
}

/** The tables in which such a server may leave rows that InnoDB deletes or sets to NULL. */
export function missedByCascades(links: readonly DeleteLink[]): Set<string> {
  const byParent = Map.groupBy(links, ({ parent }) => parent);
  const missed = new Set<string>();
  for (const root of byParent.keys()) {
    const deleted = new Set([root]);
    const arrivals = new Map([[root, 1]]);
    for (const table of deleted) {
      for (const { child, onDelete = "" } of byParent.get(table) ?? []) {
        if (/^CASCADE/i.test(onDelete)) deleted.add(child);
        if (/^(?:CASCADE|SET)/i.test(onDelete)) arrivals.set(child, (arrivals.get(child) ?? 0) + 1);
      }
    }
    for (const table of deleted) {
      const children = byParent.get(table) ?? [];
      // A plain tree is handled correctly.
      const goesOn = children.length > 1 || children.some(({ child }) => child !== table);
      if (goesOn && (arrivals.get(table) ?? 0) > 1) missed.add(table);
    }
  }
  return missed;
}
