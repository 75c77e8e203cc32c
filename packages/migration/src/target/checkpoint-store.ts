/**
 * The checkpoint of incremental replication, in the target's own meta schema, in the documented columns: one global row and one
 * per table that has a position of its own or a structure worth keeping.
 *
 * The `exit_safe_*` columns of the global row hold the *horizon*: nothing after it may have been applied. Resuming from a global
 * position that is before the horizon is done in safe mode until the horizon is passed. A table's position may be ahead of the
 * global one: what is at or before it is in the target, and its `exit_safe_binlog_pos` numbers the rows event of the transaction.
 */
import { type Connection, type GtidSet, type Position, parseGtidSet } from "@skein/mysql";
import { dmErrors } from "../errors.ts";
import type { GaleraMark } from "../galera.ts";
import type { SavedFormerTables } from "../sync/ddl/core/former-tables.ts";
import type { AlteredTable } from "../sync/guards/core/altered-tables.ts";
import { createCheckpointTables, metaTable, textLiteral, textOf } from "./core/meta-tables.ts";
import type { Target } from "./target.ts";

/** Tells the source's binlog from one that has taken its place on the same server. */
export interface Landmark {
  /** As `logOwner` names it. */
  readonly owner: string;
  readonly file: string;
  readonly sizeBytes: number;
  /** 0 if unknown. */
  readonly createdSeconds: number;
  /** See `unloggedGtids`. */
  readonly unlogged?: string | undefined;
  readonly galera?: GaleraMark | undefined;
}

/** What the global row holds besides its positions. */
export interface KeptFacts {
  /** The source's end when the task first started in safe mode: the target may have contained earlier changes already. */
  readonly overlapEnd?: Position | null;
  /** See `LogOrder`. */
  readonly setback?: Position | null;
  readonly landmark?: Landmark;
  /** See `TemporaryTables`. */
  readonly temporaryTables?: readonly string[];
  readonly formerTables?: SavedFormerTables;
  readonly alteredTables?: readonly AlteredTable[];
  /** See `FilterEffects`. */
  readonly areFiltersIdle?: boolean;
  /** The `task-mode` of the run that wrote it. */
  readonly mode?: string;
}

export interface GlobalCheckpoint extends KeptFacts {
  readonly position: Position;
  /** Null if nothing after `position` was applied. */
  readonly horizon: Position | null;
  /** The server that the positions refer to; null if it was not recorded. */
  readonly server: string | null;
}

export interface TableCheckpoint {
  readonly schema: string;
  readonly table: string;
  readonly position: Position;
  /** The number, within its transaction, of the rows event that ends at `position`; 0 if there is none. */
  readonly rowsEvent: number;
  /** The rows event's transaction, and the table's changes in it so far. Valid on any server in the source's topology. */
  readonly gtid: string | null;
  readonly changes: number;
  /** The tracked structure as JSON text; null when none is kept. */
  readonly tableInfo: string | null;
}

export interface Checkpoint {
  readonly global: GlobalCheckpoint | null;
  readonly tables: readonly TableCheckpoint[];
}

export interface CheckpointStore {
  /** Makes the tables when they are missing, and reads. */
  load(signal?: AbortSignal): Promise<Checkpoint>;
  /** To be run in a transaction of the target, so that the fence holds for it. */
  globalStatement(checkpoint: Omit<GlobalCheckpoint, "server">): string;
  tableStatement(checkpoint: TableCheckpoint): string;
  removeTableStatement(schema: string, table: string): string;
  /** Forgets where this source was, as a whole and in its tables. */
  clearStatement(): string;
  /** Whether the global row is at this position, or the table's at this one with this rows event: for a COMMIT without an answer. */
  isRecorded(connection: Connection, at: { readonly position: Position } | Omit<TableCheckpoint, "tableInfo">): Promise<boolean>;
  /** Stores these, and those given before, with every later global checkpoint. */
  keep(facts: KeptFacts): void;
  save(global: Omit<GlobalCheckpoint, "server"> | null, statements: readonly string[], signal?: AbortSignal): Promise<void>;
}

type StoredPosition = readonly [file: string, offset: string, gtids: string];

interface StoredFacts {
  readonly server?: string;
  readonly overlap?: StoredPosition | undefined;
  readonly setback?: StoredPosition | undefined;
  readonly landmark?: Landmark | undefined;
  readonly temporaryTables?: readonly string[] | undefined;
  readonly formerTables?: SavedFormerTables | undefined;
  readonly alteredTables?: readonly AlteredTable[] | undefined;
  readonly areFiltersIdle?: true | undefined;
  readonly mode?: string | undefined;
}

function storedPosition(position: Position | null = null): StoredPosition | undefined {
  return position === null ? undefined : [position.file, String(position.offset), position.gtidSet?.toString() ?? ""];
}

/** The `table_info` of a global row, with what another such row knows about comparing its tables. Null if that adds nothing. */
export function withComparisonFactsOf(own: string, other: string): string | null {
  const [facts, more] = [own, other].map((text) => JSON.parse(text) as StoredFacts | null);
  const areFiltersIdle = facts?.areFiltersIdle && more?.areFiltersIdle;
  if (more?.alteredTables === undefined && areFiltersIdle === facts?.areFiltersIdle) return null;
  return JSON.stringify({ ...facts, areFiltersIdle, alteredTables: [...(facts?.alteredTables ?? []), ...(more?.alteredTables ?? [])] });
}

/** `server`: the source at hand, to be kept with its positions. */
export function createCheckpointStore(target: Target, flavor: "mysql" | "mariadb", server: string | null = null): CheckpointStore {
  const table = metaTable(target.metaSchema, target.task, "syncer_checkpoint");
  const id = textLiteral(target.sourceId);

  const upsert = (
    schema: string,
    name: string,
    position: Position,
    safe: { readonly file: string; readonly offset: number; readonly gtid: string },
    info: string | null,
    isGlobal: boolean,
  ) => {
    const gtid = position.gtidSet === null ? "" : position.gtidSet.toString();
    return (
      `INSERT INTO ${table} (id, cp_schema, cp_table, binlog_name, binlog_pos, binlog_gtid, exit_safe_binlog_name, exit_safe_binlog_pos, exit_safe_binlog_gtid, table_info, is_global) VALUES (` +
      `${id}, ${textLiteral(schema)}, ${textLiteral(name)}, ${textLiteral(position.file)}, ${position.offset}, ${textLiteral(gtid)}, ` +
      `${textLiteral(safe.file)}, ${safe.offset}, ${textLiteral(safe.gtid)}, ${textLiteral(info ?? "null")}, ${isGlobal ? 1 : 0}) ` +
      "ON DUPLICATE KEY UPDATE binlog_name = VALUES(binlog_name), binlog_pos = VALUES(binlog_pos), binlog_gtid = VALUES(binlog_gtid), " +
      "exit_safe_binlog_name = VALUES(exit_safe_binlog_name), exit_safe_binlog_pos = VALUES(exit_safe_binlog_pos), " +
      "exit_safe_binlog_gtid = VALUES(exit_safe_binlog_gtid), table_info = VALUES(table_info), is_global = VALUES(is_global)"
    );
  };
  const positionOf = (file: string | null, offset: string | null, gtid: string | null): Position => {
    let gtidSet: GtidSet | null = null;
    if (gtid !== null && gtid !== "") gtidSet = gtidSetOf(textOf(gtid), flavor);
    return { file: textOf(file ?? ""), offset: Number(offset ?? 0), gtidSet };
  };

  let kept: KeptFacts = {};

  const store: CheckpointStore = {
    keep(facts) {
      kept = { ...kept, ...facts };
    },
    async load(signal) {
      await target.ensure(createCheckpointTables(target.metaSchema, target.task), signal);
      const { rows } = await target.query(
        `SELECT cp_schema, cp_table, binlog_name, binlog_pos, binlog_gtid, exit_safe_binlog_name, exit_safe_binlog_pos, exit_safe_binlog_gtid, CAST(table_info AS CHAR CHARACTER SET utf8mb4), is_global FROM ${table} WHERE id = ${id} ORDER BY cp_schema, cp_table`,
        signal,
      );
      let global: GlobalCheckpoint | null = null;
      const tables: TableCheckpoint[] = [];
      for (const [schema, name, file, offset, gtid, safeFile, safeOffset, safeGtid, info, isGlobal] of rows) {
        const position = positionOf(file ?? null, offset ?? null, gtid ?? null);
        if (isGlobal === "1") {
          const hasHorizon = safeFile !== null && safeFile !== undefined && safeFile !== "";
          const facts = JSON.parse(textOf(info ?? "null")) as StoredFacts | null;
          const horizon = hasHorizon ? positionOf(safeFile, safeOffset ?? null, safeGtid ?? null) : null;
          global = {
            position,
            horizon,
            server: facts?.server ?? null,
            ...(facts?.overlap && { overlapEnd: positionOf(...facts.overlap) }),
            ...(facts?.setback && { setback: positionOf(...facts.setback) }),
            ...(facts?.landmark && { landmark: facts.landmark }),
            ...(facts?.temporaryTables && { temporaryTables: facts.temporaryTables }),
            ...(facts?.formerTables && { formerTables: facts.formerTables }),
            ...(facts?.alteredTables && { alteredTables: facts.alteredTables }),
            ...(facts?.areFiltersIdle && { areFiltersIdle: true }),
            ...(facts?.mode && { mode: facts.mode }),
          };
        } else {
          const text = info === null || info === undefined || info === "null" ? null : textOf(info);
          const [placeGtid = "", changes = "0"] = textOf(safeGtid ?? "").split("#");
          tables.push({
            schema: textOf(schema ?? ""),
            table: textOf(name ?? ""),
            position,
            rowsEvent: Number(safeOffset ?? 0),
            gtid: placeGtid === "" ? null : placeGtid,
            changes: Number(changes),
            tableInfo: text,
          });
        }
      }
      return { global, tables };
    },
    globalStatement: ({ position, horizon }) => {
      const safe = horizon === null ? { file: "", offset: 0, gtid: "" } : { ...horizon, gtid: horizon.gtidSet?.toString() ?? "" };
      const facts = {
        server,
        overlap: storedPosition(kept.overlapEnd),
        setback: storedPosition(kept.setback),
        landmark: kept.landmark,
        temporaryTables: kept.temporaryTables?.length === 0 ? undefined : kept.temporaryTables,
        formerTables: kept.formerTables?.length === 0 ? undefined : kept.formerTables,
        alteredTables: kept.alteredTables?.length === 0 ? undefined : kept.alteredTables,
        areFiltersIdle: kept.areFiltersIdle === true || undefined,
        mode: kept.mode,
      };
      return upsert("", "", position, safe, server === null ? null : JSON.stringify(facts), true);
    },
    tableStatement: ({ schema, table: name, position, rowsEvent, gtid, changes, tableInfo }) =>
      upsert(schema, name, position, { file: "", offset: rowsEvent, gtid: gtid === null ? "" : `${gtid}#${changes}` }, tableInfo, false),
    clearStatement: () => `DELETE FROM ${table} WHERE id = ${id}`,
    async isRecorded(connection, at) {
      const place = "schema" in at ? at : { schema: "", table: "", position: at.position, rowsEvent: null };
      const { rows } = await connection.query(
        `SELECT binlog_name, binlog_pos, exit_safe_binlog_pos FROM ${table} WHERE id = ${id} AND cp_schema = ${textLiteral(place.schema)} AND cp_table = ${textLiteral(place.table)} LOCK IN SHARE MODE`,
      );
      const [file, offset, rowsEvent] = rows[0] ?? [];
      return (
        textOf(file ?? "") === place.position.file &&
        Number(offset) === place.position.offset &&
        (place.rowsEvent === null || Number(rowsEvent ?? 0) === place.rowsEvent)
      );
    },
    removeTableStatement: (schema, name) =>
      `DELETE FROM ${table} WHERE id = ${id} AND cp_schema = ${textLiteral(schema)} AND cp_table = ${textLiteral(name)}`,
    async save(global, statements, signal) {
      const all = [...statements, ...(global === null ? [] : [store.globalStatement(global)])];
      if (all.length === 0) return;
      // The write is idempotent, so it is simply repeated if the outcome is unknown.
      await target.transaction(all, { repeat: () => all, ...(signal === undefined ? {} : { signal }) });
    },
  };
  return store;
}

/** Throws 24001: the target may hold the checkpoint of another source, whose GTIDs this one's family does not have. */
function gtidSetOf(text: string, flavor: "mysql" | "mariadb"): GtidSet {
  try {
    return parseGtidSet(text, flavor);
  } catch (error) {
    throw dmErrors.checkpointInvalid([`its GTIDs are not valid for a ${flavor} source: ${text.slice(0, 100)}`], error);
  }
}
