/**
 * Changes that the source's engine cascades are in no binlog, so the target repeats them with foreign key checks on.
 *
 *   cascades           joined by a cascading key: changes keep their order, and deletes are checked
 *   cascadesUpdates    also the parent of a key that cascades on update, so its updates are checked too
 *   neighbour          joined to such a table by another key: changes keep their order, because those checks read its rows
 */
import { quoteTable, type TableDefinition } from "@skein/mysql";

export type ForeignKeyRole = "cascades" | "cascadesUpdates" | "neighbour" | "none";

export interface ForeignKeyLink {
  readonly child: string;
  readonly parent: string;
  readonly onDelete: string | undefined;
  readonly onUpdate: string | undefined;
}

export function foreignKeyRoles(links: readonly ForeignKeyLink[]): Map<string, ForeignKeyRole> {
  const cascading = new Set(links.flatMap((link) => (isCascading([link.onDelete, link.onUpdate]) ? [link.child, link.parent] : [])));
  const updating = new Set(links.flatMap(({ parent, onUpdate }) => (isCascading([onUpdate]) ? parent : [])));
  const joined = links.flatMap(({ child, parent }) => (cascading.has(child) || cascading.has(parent) ? [child, parent] : []));
  const roleOf = (table: string) => (updating.has(table) ? "cascadesUpdates" : cascading.has(table) ? "cascades" : "neighbour");
  return new Map(joined.map((table) => [table, roleOf(table)]));
}

export const takesPartInCascades = (role: ForeignKeyRole | undefined): boolean => role === "cascades" || role === "cascadesUpdates";

/** By a key's ON DELETE and ON UPDATE rules. */
export const isCascading = (rules: readonly (string | undefined)[]): boolean => rules.some((rule) => /^(?:CASCADE|SET)/i.test(rule ?? ""));

/** The quoted names of the tables whose updates cascade into this one. */
export function updatingParents({ schema, foreignKeys }: TableDefinition): string[] {
  return foreignKeys.flatMap((key) => (isCascading([key.onUpdate]) ? quoteTable(key.referencedSchema ?? schema, key.referencedTable) : []));
}
