import { unquoteTable } from "@skein/mysql";

/** A table for which the task has left out a change. */
export interface Omission {
  /** Its quoted name in the source. An empty name stands for all tables of the schema. */
  readonly table: string;
  /**
   * `inherited`: a filter that does not name the table is still meant for its rows, as after a rename or on a way back.
   * `dropped`, beside another cause: the source no longer has a table of that name.
   * `definition`: a filter or an operator has left out a schema change. That says nothing of rows.
   */
  readonly cause: "filter" | "inherited" | "operator" | "dropped" | "definition";
}

export const isOfRows = ({ cause }: Omission): boolean => cause !== "definition";

/** The quoted tables whose definitions may differ because the task asked for it. */
export const redefinedTables = (omissions: Iterable<Omission>): string[] =>
  [...omissions].flatMap((each) => (isOfRows(each) ? [] : each.table));

export const isByFilter = ({ cause }: Omission): boolean => cause === "filter" || cause === "inherited";

/** The tables that the source has dropped or renamed, and the target has kept. */
export function droppedTables(omissions: readonly Omission[]): { readonly schema: string; readonly name: string }[] {
  return omissions.flatMap(({ table, cause }) => (cause === "dropped" ? unquoteTable(table) : [])).filter(({ name }) => name !== "");
}
