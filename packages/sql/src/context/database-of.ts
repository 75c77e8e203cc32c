import { contextErrors } from "./errors.ts";

/** The database that a name is qualified with, or else the current one. */
export function databaseOf(name: { readonly schema?: string | null | undefined }, context: { readonly database: string | null }): string {
  const database = name.schema ?? context.database;
  if (database === null) throw contextErrors.noDatabase();
  return database;
}
