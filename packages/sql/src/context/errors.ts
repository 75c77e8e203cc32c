import { defineSqlError } from "@skein/expression";

export const contextErrors = {
  noDatabase: defineSqlError(1046, "3D000", () => "No database selected"),
  unknownDatabase: defineSqlError(1049, "42000", (name: string) => `Unknown database '${name}'`),
  noSuchTable: defineSqlError(1146, "42S02", (database: string, table: string) => `Table '${database}.${table}' doesn't exist`),
};
