/** `binlog-do-db` and `binlog-ignore-db`, as SHOW MASTER STATUS reports them. */
export interface BinlogFilter {
  readonly only: readonly string[];
  readonly without: readonly string[];
}

export function binlogFilterOf(status: Readonly<Record<string, string | null>> | undefined): BinlogFilter {
  const list = (name: string) =>
    (status?.[name] ?? "")
      .split(",")
      .map((part) => part.trim())
      .filter((part) => part !== "");
  return { only: list("Binlog_Do_DB"), without: list("Binlog_Ignore_DB") };
}

/** The schemas of these tables whose rows are not logged. */
export function unloggedSchemas(
  { only, without }: BinlogFilter,
  tables: readonly { readonly schema: string }[],
  caseSensitive: boolean,
): string[] {
  const fold = (name: string) => (caseSensitive ? name : name.toLowerCase());
  const has = (names: readonly string[], schema: string) => names.some((name) => fold(name) === fold(schema));
  return [...new Set(tables.map(({ schema }) => schema))].filter((schema) => (only.length > 0 ? !has(only, schema) : has(without, schema)));
}
