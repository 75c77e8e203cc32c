/** Stops a copy or a load from MariaDB at a value that MySQL would cut without an error. */
import { type ColumnDefinition, parseTextRow, quoteTable, type RowPacketBatch, type TableDefinition } from "@skein/mysql";
import { dmErrors } from "../errors.ts";
import { textOf } from "../target/core/meta-tables.ts";
import { onlyInMariadb } from "../target/core/strictness.ts";
import type { CopyRun, CopyTable } from "./copy-run.ts";
import { insertedColumns, insertedRows } from "./core/split-sql.ts";
import type { TargetTablePlace } from "./structures.ts";

type Batches = AsyncIterable<RowPacketBatch>;
type Servers = Pick<CopyRun, "flavor" | "target">;

export function refusingValues(run: CopyRun, table: CopyTable, place: TargetTablePlace, batches: Batches): Batches {
  const { fields } = place.columns;
  const check = rowCheck(run, quoteTable(table.schema, table.table), fields, place.definition);
  if (check === null) return batches;
  return (async function* () {
    for await (const batch of batches) {
      const { bytes, starts, ends, count } = batch;
      const suspects = check.trace.test(bytes.toString("latin1", starts[0], ends[count - 1])) ? count : 0;
      for (let row = 0; row < suspects; row++)
        check.refuse(parseTextRow(bytes, starts[row] as number, ends[row] as number, fields.length, "latin1"));
      yield batch;
    }
  })();
}

/** Returns a check for each INSERT of a table's dump files; null if the target holds all its values. */
export function insertRefusal(servers: Servers, source: TableDefinition, there: TableDefinition): ((statement: string) => void) | null {
  const table = quoteTable(source.schema, source.name);
  const whole = rowCheck(servers, table, source.columns, there);
  if (whole === null) return null;
  const columnOf = (name: string) => source.columns.find((column) => column.name.toLowerCase() === textOf(name).toLowerCase()) ?? null;
  return (statement) => {
    if (!whole.trace.test(statement)) return;
    const fields = insertedColumns(statement)?.map(columnOf) ?? source.columns.filter(({ invisible }) => invisible !== true);
    const check = rowCheck(servers, table, fields, there);
    for (const row of insertedRows(statement)) check?.refuse(row);
  };
}

function rowCheck({ flavor, target }: Servers, table: string, fields: readonly (ColumnDefinition | null)[], there: TableDefinition) {
  if (flavor !== "mariadb" || target.flavor !== "mysql" || target.isTiDB) return null;
  const byName = new Map(there.columns.map((column) => [column.name.toLowerCase(), column]));
  const checks = fields.flatMap((column, at) => {
    const values = column && onlyInMariadb(column, byName.get(column.name.toLowerCase()));
    return column === null || values === null ? [] : [{ at, name: column.name, values }];
  });
  if (checks.length === 0) return null;
  return {
    trace: new RegExp([...new Set(checks.map(({ values }) => values.trace.source))].join("|")),
    refuse(row: readonly (string | null)[]): void {
      const found = checks.find(({ at, values }) => values.has(row[at] ?? ""));
      if (found !== undefined) throw dmErrors.valueNotInMysql([table, found.name]);
    },
  };
}
