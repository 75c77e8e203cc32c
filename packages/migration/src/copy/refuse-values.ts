/** Stops a copy from MariaDB at a value that MySQL would cut without an error. */
import { parseTextRow, quoteTable, type RowPacketBatch } from "@skein/mysql";
import { dmErrors } from "../errors.ts";
import { onlyInMariadb } from "../target/core/strictness.ts";
import type { CopyRun, CopyTable } from "./copy-run.ts";
import type { TargetTablePlace } from "./structures.ts";

type Batches = AsyncIterable<RowPacketBatch>;

export function refusingValues({ flavor, target }: CopyRun, table: CopyTable, place: TargetTablePlace, batches: Batches): Batches {
  if (flavor !== "mariadb" || target.flavor !== "mysql" || target.isTiDB) return batches;
  const { fields } = place.columns;
  const there = new Map(place.definition.columns.map((column) => [column.name.toLowerCase(), column]));
  const checks = fields.flatMap((column, at) => {
    const pattern = column && onlyInMariadb(column, there.get(column.name.toLowerCase()));
    return column === null || pattern === null ? [] : [{ at, name: column.name, pattern }];
  });
  if (checks.length === 0) return batches;
  const anywhere = new RegExp([...new Set(checks.map(({ pattern }) => pattern.source))].join("|"));
  return (async function* () {
    for await (const batch of batches) {
      const { bytes, starts, ends, count } = batch;
      const suspects = anywhere.test(bytes.toString("latin1", starts[0], ends[count - 1])) ? count : 0;
      for (let row = 0; row < suspects; row++) {
        const values = parseTextRow(bytes, starts[row] as number, ends[row] as number, fields.length, "latin1");
        const found = checks.find(({ at, pattern }) => pattern.test(values[at] ?? ""));
        if (found !== undefined) throw dmErrors.valueNotInMysql([quoteTable(table.schema, table.table), found.name]);
      }
      yield batch;
    }
  })();
}
