import { unquoteTable } from "@skein/mysql";

/** A table for which the task has left out a change. */
export interface Omission {
  /** Its quoted name in the source. An empty name stands for all tables of the schema. */
  readonly table: string;
  /**
   * `inherited`: a filter that does not name the table is still meant for its rows, as after a rename or on a way back.
   * `dropped`, beside another cause: the source no longer has a table of that name.
   */
  readonly cause: "filter" | "inherited" | "operator" | "dropped";
}

export const isByFilter = ({ cause }: Omission): boolean => cause === "filter" || cause === "inherited";

/** The tables that the source has dropped or renamed, and the target has kept. */
export function droppedTables(omissions: readonly Omission[]): { readonly schema: string; readonly name: string }[] {
  return omissions.flatMap(({ table, cause }) => (cause === "dropped" ? unquoteTable(table) : [])).filter(({ name }) => name !== "");
}
