import { columnsOf, type EngineTable, type Fields, integerField, listing } from "@skein/sql";

export function view<T>(items: () => readonly T[] | Promise<readonly T[]>, fields: Fields<NoInfer<T>>): EngineTable {
  return { columns: columnsOf(fields), rows: async () => listing(await items(), fields).batches[0].map((row) => [...row]) };
}

/** Those of DM's columns, separated by blanks, that have no counterpart here. They are NULL, so that DM's queries still run. */
export function absent(names: string): Fields<unknown> {
  return Object.fromEntries(names.split(" ").map((name) => [name, integerField()]));
}
