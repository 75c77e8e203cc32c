/** `task-mode: dump`: one consistent snapshot into files of the documented layout. It cannot continue elsewhere; it begins again. */

import { TaskGroup, type World } from "@skein/base";
import { type Connection, type Position, quoteIdentifier } from "@skein/mysql";
import type { SubtaskConfig } from "../../config/subtask-config.ts";
import { endpointOf } from "../../endpoint.ts";
import { dmErrors, isServerFault } from "../../errors.ts";
import type { TableFilter } from "../../filter/core/table-filter.ts";
import { selectionOf } from "../../filter/core/table-selection.ts";
import { createdSecondsOf, readSourceLog } from "../../relay/source-log.ts";
import { hasJsonTable } from "../../sync/ddl/server-defaults.ts";
import { foldedKeyOf } from "../../sync/rows/core/table-key.ts";
import type { Landmark } from "../../target/checkpoint-store.ts";
import { bytesOf } from "../../target/core/meta-tables.ts";
import type { Pace, Unit, UnitStatus } from "../../unit.ts";
import { copyColumns } from "../core/columns.ts";
import { withExactDefaults, withReferenceSystems } from "../core/create-text.ts";
import { createRowEncoder } from "../core/encode-rows.ts";
import { argumentsOf, askedTables, type DumperArguments } from "../core/extra-args.ts";
import { etaSeconds, openTotal, RateMeter } from "../core/rate.ts";
import { hasRowsWithoutTransactions } from "../core/row-rules.ts";
import { readExactDefaults } from "../source/exact-defaults.ts";
import { readDefinitions } from "../source/read-definitions.ts";
import { type RowCondition, readRowCondition, streamWhere } from "../source/row-condition.ts";
import { openSnapshot, type Snapshot } from "../source/snapshot.ts";
import {
  endOfLog,
  listSchemas,
  listTables,
  openSource,
  readDefinition,
  readSchema,
  referenceSystems,
  type SourceDefinition,
  type SourceTable,
  sourceTable,
} from "../source/source.ts";
import { sourceWork } from "../source/source-link.ts";
import { dataSummary, definitionSummary, dumpFileName, formatLine, formatMetadata } from "./core/dump-files.ts";
import { definitionToDump, refuseChangedTables } from "./dump-changes.ts";
import type { DumpClaim, DumpWriter } from "./dump-folder.ts";
import { openDumpFolder } from "./open-dump-folder.ts";

const fileHead = "/*!40101 SET NAMES binary*/;\n";
/** What other loaders need to be told: Skein's own sets both itself. */
const withoutKeyChecks = "/*!40014 SET FOREIGN_KEY_CHECKS=0*/;\n";
const inUtc = "/*!40103 SET TIME_ZONE='+00:00' */;\n";
const defaultStatementBytes = 1_000_000;
const snapshotTriesMax = 10;

export function createDumpUnit(world: World, config: SubtaskConfig, pace?: Pace): Unit {
  return new DumpUnit(world, config, pace);
}

class DumpUnit implements Unit {
  readonly kind = "Dump";
  readonly #world: World;
  readonly #config: SubtaskConfig;
  readonly #pace: Pace | undefined;
  readonly #meter = new RateMeter();
  readonly #cut = new AbortController();
  #ended: Promise<void> = Promise.resolve();
  #tables: readonly SourceTable[] = [];
  /** As of the snapshot. */
  #definitions = new Map<SourceTable, SourceDefinition | null>();
  readonly #missed = new Set<string>();
  #hasOtherEngines = false;
  #completed = 0;
  #rows = 0;
  #bytes = 0;

  constructor(world: World, config: SubtaskConfig, pace?: Pace) {
    this.#pace = pace;
    this.#world = world;
    this.#config = config;
  }

  async run(signal: AbortSignal): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#ended = promise;
    try {
      await sourceWork(() => this.#dump(AbortSignal.any([signal, this.#cut.signal])), signal);
    } catch (error) {
      if (this.#cut.signal.aborted && !signal.aborted) return;
      throw error;
    } finally {
      resolve();
    }
  }

  /** A stopped dump starts over, so there is nothing to wait for. */
  async stop(_graceMs: number): Promise<void> {
    this.#cut.abort(new DOMException("the dump is asked to stop", "AbortError"));
    await this.#ended;
  }

  status(): UnitStatus {
    const rates = this.#meter.rates(this.#world.clock.monotonicMs(), this.#rows, this.#bytes);
    const isFinished = this.#completed >= this.#tables.length;
    const total = isFinished ? this.#rows : this.#tables.reduce((sum, { rowsEstimate }) => sum + rowsEstimate, 0);
    return {
      kind: "Dump",
      dump: {
        ...rates,
        etaSeconds: total <= this.#rows && !isFinished ? null : etaSeconds(total - this.#rows, rates.rowsPerSecond),
        blocker: null,
        totalTables: this.#tables.length,
        completedTables: this.#completed,
        finishedBytes: this.#bytes,
        finishedRows: this.#rows,
        estimateTotalRows: isFinished ? total : openTotal(total, this.#rows),
      },
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#cut.abort(new DOMException("the unit is closed", "AbortError"));
    await this.#ended;
  }

  async #dump(signal: AbortSignal): Promise<void> {
    const { clock } = this.#world;
    using folder = await openDumpFolder(this.#world, this.#config, signal);
    const asked = argumentsOf(this.#config);
    const claim = await folder.claim(this.#config.sourceId);
    const started = timeText(clock.nowMs());
    const filter = askedTables(asked, selectionOf(this.#config).filter);
    await using control = await openSource(this.#world, this.#config.from, signal);
    await using snapshot = await this.#openSnapshot(control, filter, asked, signal);
    const { position } = snapshot;
    const landmark = await this.#landmarkAt(position, signal);
    const schemas = (await listSchemas(control, signal)).filter((schema) => filter.schemaAllowed(schema));
    for (const schema of new Set([...schemas, ...this.#tables.map((table) => table.schema)])) {
      const found = await readSchema(control, schema, signal);
      if (found !== null) await claim.write(dumpFileName({ kind: "schema", schema }), `${fileHead}${found.create};\n`);
    }
    const where = await readRowCondition(control, this.#config, clock.nowMs(), signal);
    const waiting = [...this.#tables];
    await using group = new TaskGroup(signal);
    for (const connection of snapshot.connections) {
      group.spawn(async (inner) => {
        for (let table = waiting.shift(); table !== undefined; table = waiting.shift()) {
          await this.#pace?.(inner, true);
          await this.#dumpTable(connection, claim, table, asked, where, inner);
          this.#completed++;
        }
      });
    }
    await group.join();
    const end = await endOfLog(control, signal);
    // Without a landmark, the account may not read the binlog.
    if (landmark !== undefined)
      await refuseChangedTables(
        this.#world,
        this.#config.from,
        control,
        { tables: this.#tables, missed: this.#missed, start: position, end },
        signal,
      );
    const after = snapshot.isExact ? null : end;
    const afterOtherEngines = snapshot.isExact && this.#hasOtherEngines ? end : undefined;
    const metadata = formatMetadata(started, timeText(clock.nowMs()), { position, after, afterOtherEngines, landmark });
    const sizes = (await folder.list()) ?? new Map<string, number>();
    await claim.finish(`${metadata}${formatLine}\n${definitionSummary(sizes)}\n${dataSummary(sizes)}\n`);
  }

  /** The snapshot's lock waits for running statements, which may alter tables or create some that the list lacks. */
  async #openSnapshot(control: Connection, filter: TableFilter, asked: DumperArguments, signal: AbortSignal): Promise<Snapshot> {
    const list = async (withEstimates: boolean) =>
      (await listTables(control, signal, { withEstimates })).filter(({ schema, table }) => filter.tableAllowed(schema, table));
    const options = { consistency: asked.consistency ?? "auto", connections: asked.threads ?? this.#config.dumper.threads };
    for (let tries = 1; tries <= snapshotTriesMax; tries++) {
      this.#tables = await list(true);
      const listed = new Set(this.#tables.map(({ schema, table }) => sourceTable(schema, table)));
      const before = await readDefinitions(this.#tables, control, signal);
      await using opening = new AsyncDisposableStack();
      const snapshot = opening.use(await openSnapshot(this.#world, this.#config, { ...options, tables: this.#tables }, signal));
      if ((await list(false)).some(({ schema, table }) => !listed.has(sourceTable(schema, table)))) continue;
      this.#definitions = await readDefinitions(this.#tables, control, signal);
      if (this.#definitions.entries().some(([table, after]) => after !== null && after.text !== before.get(table)?.text)) continue;
      opening.move();
      return snapshot;
    }
    throw dmErrors.dumpRun([
      "the source keeps creating or altering tables; resume the task when that has ended, or exclude short-lived tables",
    ]);
  }

  /** Undefined if the source has no binlog or the account may not read it: a dump needs neither. */
  async #landmarkAt({ file, offset }: Position, signal: AbortSignal): Promise<Landmark | undefined> {
    try {
      const log = await readSourceLog(this.#world, endpointOf(this.#config.from), signal);
      return { owner: log.owner, file, sizeBytes: offset, createdSeconds: await createdSecondsOf(this.#world, log, file, signal) };
    } catch (error) {
      signal.throwIfAborted();
      if (!isServerFault(error)) throw error;
      this.#world.log.info("the dump does not record which binlog its position belongs to", { task: this.#config.name, error });
      return undefined;
    }
  }

  async #dumpTable(
    connection: Connection,
    claim: DumpClaim,
    listed: SourceTable,
    asked: DumperArguments,
    where: RowCondition | null,
    signal: AbortSignal,
  ): Promise<void> {
    const { clock } = this.#world;
    const { schema, table, kind } = listed;
    const present = await readDefinition(connection, schema, table, signal);
    if (present === null) {
      this.#missed.add(foldedKeyOf(schema, table));
      return;
    }
    const source = definitionToDump(this.#definitions.get(listed) ?? present, present);
    const exact = withExactDefaults(source.create, await readExactDefaults(connection, source.definition, signal));
    const create = withReferenceSystems(exact, await referenceSystems(connection, source, signal));
    const zone = source.definition.columns.some(({ type }) => type.name === "timestamp") ? inUtc : "";
    await claim.write(dumpFileName({ kind: "table", schema, table }), `${fileHead}SET FOREIGN_KEY_CHECKS=0;\n${zone}${create};\n`);
    const dataHead = `${fileHead}${source.definition.foreignKeys.length > 0 ? withoutKeyChecks : ""}${zone}`;
    if (kind === "merge") return; // its rows are those of other tables
    this.#hasOtherEngines ||= hasRowsWithoutTransactions(source.definition);
    const columns = copyColumns(source.definition, null, [], { isJsonExact: hasJsonTable(connection), isInAnyZone: where !== null });
    if ("missing" in columns) return;
    const encoder = createRowEncoder(columns.encoded, {
      format: "sql",
      isPortable: true,
      constants: [],
      head: `INSERT INTO ${quoteIdentifier(bytesOf(table))} (${columns.insert}) VALUES\n`,
      separator: ",\n",
      tail: ";\n",
      pieceBytes: asked.statementBytes ?? (this.#config.dumper.statementSizeBytes || defaultStatementBytes),
    });
    const fileBytesMax = asked.fileBytes ?? this.#config.dumper.chunkFilesizeBytes;
    const rowsMax = asked.rows ?? (this.#config.dumper.rows || Number.POSITIVE_INFINITY);
    let chunk = 0;
    let file = null as DumpWriter | null;
    let offset = 0;
    let rowsInFile = 0;
    const close = async () => {
      await file?.finish();
      await file?.[Symbol.asyncDispose]();
      file = null;
    };
    const write = async (piece: Buffer) => {
      if (file !== null && (offset >= fileBytesMax || rowsInFile >= rowsMax)) await close();
      if (file === null) {
        const number = `${String(chunk++).padStart(9, "0")}0000`;
        file = await claim.create(dumpFileName({ kind: "data", schema, table, number }));
        await file.append(Buffer.from(dataHead));
        offset = dataHead.length;
        rowsInFile = 0;
      }
      await file.append(piece);
      offset += piece.length;
    };
    try {
      const sql = `SELECT ${columns.select} FROM ${sourceTable(schema, table)}${where === null ? "" : ` WHERE ${where.sql}`}`;
      for await (const batch of streamWhere(connection, sql, where, signal)) {
        for (let from = 0; from < batch.count;) {
          from = encoder.add(batch, from);
          if (!encoder.isFull) continue;
          const count = encoder.rowCount;
          const piece = encoder.take();
          if (piece !== null) await write(piece);
          rowsInFile += count;
        }
        this.#rows += batch.count;
        this.#bytes += (batch.ends.at(-1) ?? 0) - (batch.starts[0] ?? 0);
        this.#meter.note(clock.monotonicMs(), this.#rows, this.#bytes);
      }
      const last = encoder.take();
      if (last !== null) await write(last);
      await close();
    } finally {
      await file?.[Symbol.asyncDispose]();
    }
  }
}

/** `2024-01-31 23:59:59`, UTC. */
function timeText(nowMs: number): string {
  // Computes the date arithmetically, since the World only provides milliseconds.
  const seconds = Math.floor(nowMs / 1000);
  const days = Math.floor(seconds / 86_400);
  const z = days + 719_468;
  const era = Math.floor(z / 146_097);
  const dayOfEra = z - era * 146_097;
  const year = Math.floor((dayOfEra - Math.floor(dayOfEra / 1460) + Math.floor(dayOfEra / 36_524) - Math.floor(dayOfEra / 146_096)) / 365);
  const dayOfYear = dayOfEra - (365 * year + Math.floor(year / 4) - Math.floor(year / 100));
  const shifted = Math.floor((5 * dayOfYear + 2) / 153);
  const day = dayOfYear - Math.floor((153 * shifted + 2) / 5) + 1;
  const month = shifted < 10 ? shifted + 3 : shifted - 9;
  const two = (value: number) => String(value).padStart(2, "0");
  const rest = seconds % 86_400;
  return `${year + era * 400 + (month <= 2 ? 1 : 0)}-${two(month)}-${two(day)} ${two(Math.floor(rest / 3600))}:${two(Math.floor(rest / 60) % 60)}:${two(rest % 60)}`;
}
