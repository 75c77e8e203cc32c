/** Copies a table without a key in one pass, committing in pieces. An interrupted read starts over. */

import { type CopyRun, type CopyTable, constantsOf, move } from "../copy-run.ts";
import { SourceFailure, sourceTable } from "../source/source.ts";
import type { SourceReader } from "../source/source-link.ts";
import type { TargetTablePlace } from "../tables/structures.ts";
import { failedWrite } from "../tables/table-place.ts";
import { readRows } from "./copy-chunk.ts";
import { commitRows, isProtected } from "./merged-rows.ts";
import { refusingValues } from "./refuse-values.ts";
import { pieces, textEncoder } from "./row-writer.ts";

export async function copyWhole(
  run: CopyRun,
  table: CopyTable,
  place: TargetTablePlace,
  source: SourceReader,
  signal: AbortSignal,
): Promise<void> {
  const { target, store, limits, where } = run;
  const { schema, table: name } = table;
  const sql = `SELECT ${place.columns.select} FROM ${sourceTable(schema, name)}${where === null ? "" : ` WHERE ${where.sql}`}`;
  let statements: string[] = [];
  let size = 0;
  let number = 0;
  let counted = { rows: 0, bytes: 0 };
  const commit = async () => {
    const chunk = { number: ++number, lower: null, upper: null, ...counted };
    counted = { rows: 0, bytes: 0 };
    const rows = statements;
    statements = [];
    size = 0;
    await commitRows(target, table, [place.session, ...rows, store.saveChunk(schema, name, chunk)], () => isProtected(run, table, signal), {
      signal,
      wasApplied: (other) => store.hasChunk(other, schema, name, chunk.number),
    });
    run.count(table, chunk.rows, chunk.bytes);
  };
  const onRows = (rows: number, bytes: number) => {
    counted = { rows: counted.rows + rows, bytes: counted.bytes + bytes };
  };
  move(table, { kind: "readWhole" });
  try {
    const rows = refusingValues(run, table, place, readRows(source, sql, where, signal));
    for await (const piece of pieces(textEncoder(run, place, constantsOf(table.route), false), rows, onRows)) {
      statements.push(piece.toString("latin1"));
      size += piece.length;
      if (size >= limits.chunkBytes / 2) await commit();
    }
    await commit();
    move(table, { kind: "chunkDone" });
  } catch (error) {
    if (!(error instanceof SourceFailure)) throw await failedWrite(run, table, place, error, signal);
    await source.recover(error, 1, signal); // rethrows errors not caused by a schema change or a lost connection
    move(table, { kind: "break" });
  }
}
