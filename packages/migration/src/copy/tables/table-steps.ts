/** The steps before and after a table's rows are copied. */

import type { Connection, Position } from "@skein/mysql";
import { dmErrors } from "../../errors.ts";
import { type CopyRun, type CopyTable, move, restartsMax, saveRow, type TableSnapshot } from "../copy-run.ts";
import { chunkKey, remainingStretches } from "../core/chunk-plan.ts";
import { needsOneMoment } from "../core/row-rules.ts";
import { refuseLostDigits } from "../rows/narrow-columns.ts";
import { planReading } from "../rows/table-reading.ts";
import { copyWhole } from "../rows/whole-table.ts";
import { countEndedMoves, NameChanges } from "../source/name-changes.ts";
import { presentDefinition } from "../source/read-definitions.ts";
import { endOfLog, lowWatermark, readDefinition, type SourceDefinition, SourceFailure, sourceTable } from "../source/source.ts";
import { retried, type SourceLink, type SourceReader, sourceWork } from "../source/source-link.ts";
import { hasLeftPlace, prepareTargetTable } from "./structures.ts";
import { clearTable, finishTable, leaveToUser, makePlace, markGone, warnOfFilters } from "./table-place.ts";

const beginTriesMax = 100;

/** Watermark, structure and target table; then it is read in chunks. */
export async function beginTable(run: CopyRun, table: CopyTable, link: SourceLink, signal: AbortSignal): Promise<void> {
  await run.world.faults.at("copy:begin");
  const { schema, table: name } = table;
  const connection = await link.get();
  const read = () => presentDefinition(connection, table, signal);
  let before = await read();
  if (await continueOrClear(run, table, before, link, signal)) return;
  const moves = await sourceWork(() => countEndedMoves(connection, signal), signal);
  let low: Position;
  for (let tries = 1; ; tries++) {
    low = await sourceWork(() => lowWatermark(run.world, connection, signal), signal);
    const after = await read();
    if (after?.text === before?.text) break;
    if (tries === beginTriesMax) throw dmErrors.dumpRun([`the structure of ${schema}.${name} changed ${tries} times as its copy began`]);
    before = after;
  }
  if (before === null) return await markGone(run, table, low, signal);
  const key = chunkKey(before.definition, run.flavor);
  if (table.kind !== "table") return await copyOther(run, table, before, low, connection, signal);
  // It was changed since the snapshots were planned.
  if (key === null || needsOneMoment(before.definition, true)) return move(table, { kind: "park" });
  const place = await makePlace(run, table, before, connection, signal);
  if (place === null) return move(table, { kind: "park" });
  const isTargetOurs = place.isNew || table.row.isTargetOurs;
  await saveRow(run, table, { state: "copying", low, high: null, definition: before.definition, isTargetOurs });
  await refuseLostDigits(run, table, connection, signal);
  table.reading = planReading(run, table, { source: before, changes: new NameChanges(run, low, moves) }, key, place);
  move(table, { kind: "readInChunks", left: remainingStretches([]) });
}

/** Continues after the chunks that are in the target, or else removes what an earlier attempt left. True if it continues. */
async function continueOrClear(
  run: CopyRun,
  table: CopyTable,
  source: SourceDefinition | null,
  link: SourceLink,
  signal: AbortSignal,
): Promise<boolean> {
  table.readIn = null;
  if (table.row.state === "copying" && source !== null) {
    const key = chunkKey(source.definition, run.flavor);
    const isSame = JSON.stringify(source.definition) === JSON.stringify(table.row.definition);
    // With a high watermark it needed a snapshot, which is lost.
    if (isSame && key !== null && table.row.low !== null && table.row.high === null) {
      const changes = new NameChanges(run, table.row.low, null);
      const done = await run.store.chunks(table.schema, table.table, signal);
      const place = await prepareTargetTable(run.target, source, table.route, signal, run);
      table.place = place;
      await refuseLostDigits(run, table, await link.get(), signal);
      table.reading = planReading(run, table, { source, changes }, key, place);
      move(table, { kind: "readInChunks", left: remainingStretches(done) });
      return true;
    }
    if (!isSame) await warnOfFilters(run, table, signal);
    await clearTable(run, table, signal);
  }
  if (table.row.state === "waiting" && table.row.isTargetOurs) await clearTable(run, table, signal); // made by a worker that died right then
  return false;
}

/** A sequence has one row, which only INSERT can change. A MERGE table has no rows of its own. */
async function copyOther(
  run: CopyRun,
  table: CopyTable,
  source: SourceDefinition,
  low: Position,
  connection: Connection,
  signal: AbortSignal,
): Promise<void> {
  const place = await makePlace(run, table, source, connection, signal);
  if (place === null) return move(table, { kind: "park" });
  const isTargetOurs = place.isNew || table.row.isTargetOurs;
  await saveRow(run, table, { state: "copying", low, high: null, definition: source.definition, isTargetOurs });
  if (table.kind === "sequence") {
    const { columns } = place;
    const sql = `SELECT ${columns.select} FROM ${sourceTable(table.schema, table.table)}`;
    const [row] = (await sourceWork(() => connection.query(sql, signal), signal)).rows;
    const statements = row === undefined ? [] : [`INSERT INTO ${place.name} (${columns.insert}) VALUES (${row.join(", ")})`];
    await run.target.transaction(statements, { signal, repeat: () => statements });
  }
  const high = await sourceWork(() => endOfLog(connection, signal), signal);
  await finishTable(run, table, high, source.create, signal);
}

/** The same in a snapshot, whose position is both watermarks. */
export async function beginInSnapshot(
  run: CopyRun,
  table: CopyTable,
  snapshot: TableSnapshot,
  reader: SourceReader,
  link: SourceLink,
  signal: AbortSignal,
): Promise<void> {
  const { shared, source, isOptional } = snapshot;
  await run.world.faults.at("copy:snapshot");
  if (isOptional && (await continueOrClear(run, table, source, link, signal))) return;
  table.readIn = shared.isExact ? shared : null;
  const { definition } = source;
  const place = await makePlace(run, table, source, await link.get(), signal);
  if (place === null) return move(table, { kind: "park" });
  const isTargetOurs = place.isNew || table.row.isTargetOurs;
  await saveRow(run, table, {
    state: "copying",
    low: shared.position,
    high: isOptional ? null : shared.position,
    definition,
    isTargetOurs,
  });
  // The others start again after a stop.
  if (isOptional) await refuseLostDigits(run, table, await link.get(), signal);
  if (!isOptional && !snapshot.isLocked && !(await holdUnchanged(table, snapshot, reader, link, signal)))
    return move(table, { kind: "break" });
  const key = chunkKey(definition, run.flavor);
  if (key === null) return await copyWhole(run, table, place, reader, signal);
  table.reading = planReading(run, table, snapshot, key, place);
  move(table, { kind: "readInChunks", left: remainingStretches([]) });
}

/** Takes the table's metadata lock, which keeps DDL away until the snapshot ends. False if that comes too late. */
async function holdUnchanged(
  { schema, table }: CopyTable,
  { changes, source }: TableSnapshot,
  reader: SourceReader,
  link: SourceLink,
  signal: AbortSignal,
): Promise<boolean> {
  try {
    await retried(reader, (connection) => connection.query(`SELECT 1 FROM ${sourceTable(schema, table)} LIMIT 0`, signal), signal);
    const present = await retried(link, (connection) => readDefinition(connection, schema, table, signal), signal);
    return !(await retried(link, (connection) => changes.hasChanged(source, present, connection, signal), signal));
  } catch (error) {
    if (error instanceof SourceFailure) return false;
    throw error;
  }
}

/** All its rows are in the target: the high watermark, if it is still the table of the low watermark, with the same structure. */
export async function endTable(run: CopyRun, table: CopyTable, link: SourceLink, signal: AbortSignal): Promise<void> {
  const isBroken = table.state.kind === "broken";
  move(table, { kind: "end" });
  const { snapshot } = table;
  const { high, now } = await retried(
    link,
    async (connection): Promise<{ high: Position; now: SourceDefinition | null }> => ({
      high: await endOfLog(connection, signal),
      now: snapshot?.isLocked === true ? snapshot.source : await readDefinition(connection, table.schema, table.table, signal),
    }),
    signal,
  );
  const { place } = table;
  const isAltered = place !== undefined && (await hasLeftPlace(run.target, table.route, place, signal));
  if (isAltered) await leaveToUser(run, table, signal);
  const needsSnapshot = snapshot?.isOptional === false;
  const origin = table.reading?.origin;
  const isUnchanged = async () =>
    origin !== undefined &&
    origin.source.text === now?.text &&
    !(await retried(link, (connection) => origin.changes.hasChanged(origin.source, now, connection, signal), signal));
  const isWhole = !isBroken && !isAltered && (needsSnapshot || (await isUnchanged()));
  if (isWhole && (await refuseLostDigits(run, table, await link.get(), signal))) {
    const position = snapshot?.shared.isExact === true ? snapshot.shared.position : high;
    return await finishTable(run, table, position, now?.create ?? "", signal);
  }
  if (!isAltered && isBroken && snapshot?.isOptional === true && snapshot.shared.failure !== null) return move(table, { kind: "park" });
  if (++table.restarts > restartsMax) {
    throw dmErrors.dumpRun([
      `the structure of ${table.schema}.${table.table} changed, or its snapshot was lost, ${restartsMax} times while it was copied`,
    ]);
  }
  if (!isAltered && !needsSnapshot) await warnOfFilters(run, table, signal);
  if (!needsSnapshot) await clearTable(run, table, signal);
  move(table, { kind: snapshot === null ? "again" : "park" });
}
