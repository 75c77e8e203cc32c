import { columnsOf, type EngineTable, type Fields, listing } from "@skein/sql";

export function view<T>(items: () => readonly T[] | Promise<readonly T[]>, fields: Fields<NoInfer<T>>): EngineTable {
  return { columns: columnsOf(fields), rows: async () => listing(await items(), fields).batches[0].map((row) => [...row]) };
}
