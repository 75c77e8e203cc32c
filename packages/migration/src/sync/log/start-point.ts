/** Where replication begins: the checkpoint, a start time, the copy's watermark, the task's `meta`, or the source's end when the task was started. */
import type { Logger, World } from "@skein/base";
import {
  type Connection,
  comparePositions,
  formatPosition,
  gtidSetAt,
  listBinlogs,
  mariadbGtidsByReading,
  type Position,
  parseGtidSet,
} from "@skein/mysql";
import type { StartOptions, SubtaskConfig } from "../../config/subtask-config.ts";
import { endpointOf } from "../../endpoint.ts";
import { dmErrors } from "../../errors.ts";
import type { GlobalCheckpoint } from "../../target/checkpoint-store.ts";
import type { RowWarnings } from "../guards/row-warnings.ts";
import type { CopyWatermarks } from "../tables/tables.ts";
import { isLaterFile } from "./core/binlog-names.ts";
import type { LogOrder } from "./core/log-order.ts";
import { positionAtTime } from "./start-time.ts";

export interface StartPointFacts {
  readonly world: World;
  readonly log: Logger;
  readonly config: SubtaskConfig;
  readonly order: LogOrder;
  readonly flavor: "mysql" | "mariadb";
  readonly source: Connection;
  readonly options: StartOptions;
  readonly copy: CopyWatermarks | null;
  /** Left by an earlier run. */
  readonly stored: GlobalCheckpoint | null;
  /** The current end of the source's binlog. */
  readonly master: Position;
  /** The server that the source is now. */
  readonly server: string;
  readonly warnings: RowWarnings;
}

export interface StartPoint {
  readonly position: Position;
  /** A former run may have applied up to here. */
  readonly safeUntil: Position | null;
}

/** A start time starts over, so earlier global and per-table positions are irrelevant. */
export function isAtStartTime(options: StartOptions, copy: CopyWatermarks | null): boolean {
  return options.startTime !== "" && copy === null;
}

export function hasStartPosition({ meta }: SubtaskConfig): boolean {
  return meta !== null && (meta.binlogName !== "" || meta.binlogGtid !== "");
}

export async function findStartPoint(facts: StartPointFacts, signal: AbortSignal): Promise<StartPoint> {
  const copy = facts.stored === null && facts.copy !== null ? await fromBegin(facts, facts.copy, signal) : facts.copy;
  const { position, safeUntil } = isAtStartTime(facts.options, copy)
    ? // Rows that an earlier run has applied are met again.
      { position: await timePoint(facts, signal), safeUntil: facts.stored === null ? null : facts.master }
    : knownPoint({ ...facts, copy });
  if (facts.stored === null && copy !== null) await refuseSetback(facts, copy, signal);
  return { position: await withGtid(facts, position, signal), safeUntil };
}

/** A copy whose tables have all started again is not lost because the source has purged the binlog from before that. */
async function fromBegin({ source, warnings }: StartPointFacts, copy: CopyWatermarks, signal: AbortSignal): Promise<CopyWatermarks> {
  const { lowest, begin = lowest } = copy;
  if (begin.file !== lowest.file) {
    const oldest = (await listBinlogs(source, signal))[0]?.file ?? "";
    if (isLaterFile(begin.file, oldest) && !isLaterFile(lowest.file, oldest)) {
      warnings.raise("copy's begin", () => dmErrors.copyBeginPurged([formatPosition(begin), formatPosition(lowest)]));
      return copy;
    }
  }
  return { ...copy, lowest: begin };
}

/** Up to where the target may contain changes that this task did not apply. Safe mode at its first start says that there may be some. */
export function overlapEndOf(
  { config, options, copy, stored, master }: Pick<StartPointFacts, "config" | "options" | "copy" | "stored" | "master">,
  safeUntil: Position | null,
): Position | null {
  if (copy !== null || !(config.syncer.safeMode || options.safeModeDurationMs !== null || safeUntil !== null)) return null;
  return stored === null || isAtStartTime(options, copy) ? master : (stored.overlapEnd ?? null);
}

/** Every position that the copy has recorded. */
export function watermarksOf(copy: CopyWatermarks | null): Position[] {
  if (copy === null) return [];
  return [copy.lowest, copy.end, ...tableMarksOf(copy).flatMap(({ low, high }) => [low, high])];
}

export function tableMarksOf(copy: CopyWatermarks | null): { readonly low: Position; readonly high: Position }[] {
  return copy?.tables?.flatMap(({ schema, table }) => copy.table(schema, table) ?? []) ?? [];
}

/** If the lowest GTIDs are not the first in the files, the source has failed over during the copy, or its numbers have gone back. */
async function refuseSetback({ order, flavor, source }: StartPointFacts, copy: CopyWatermarks, signal: AbortSignal): Promise<void> {
  if (order.by === "file" || flavor !== "mariadb") return;
  const [first = copy.lowest, ...later] = watermarksOf(copy).sort(comparePositions);
  const isHere = async (mark: Position) => (await mariadbGtidsByReading(source, mark, signal)).toString() === mark.gtidSet?.toString();
  const second = later.find((mark) => !order.reaches(mark, first));
  if (second !== undefined && (await isHere(first)) && (await isHere(second)))
    throw dmErrors.gtidsOutOfOrder([`${first.gtidSet?.toString()} to ${second.gtidSet?.toString()}`, "during the copy"]);
}

async function timePoint({ world, log, config, source, options }: StartPointFacts, signal: AbortSignal): Promise<Position> {
  const { startTime } = options;
  const at = { connection: source, endpoint: endpointOf(config.from), serverId: config.serverId };
  const { position, isEarliest } = await positionAtTime(world, startTime, at, signal);
  if (isEarliest) {
    log.warn("the start time is before the source's first binlog file; earlier changes are not replicated", {
      startTime,
      position: formatPosition(position),
    });
  }
  return withoutGtid(config, position);
}

function knownPoint({ config, order, flavor, options, copy, stored, master, server }: StartPointFacts): StartPoint {
  const usable = (position: Position, owner: string | null | undefined) => {
    if (owner != null && owner !== server && (order.by === "file" || position.gtidSet === null))
      throw dmErrors.otherSource([formatPosition(position), owner, server]);
    return position;
  };
  if (stored !== null) {
    const position = usable(stored.position, stored.server);
    const safeUntil = order.leftBy(stored, master);
    if (safeUntil !== null && config.syncer.safeModeDurationMs === 0) throw dmErrors.safeModeNeeded([]);
    return { position, safeUntil };
  }
  if (copy !== null) return { position: withoutGtid(config, usable(copy.lowest, copy.landmark?.owner)), safeUntil: null };
  const { meta } = config;
  if (meta !== null && hasStartPosition(config)) {
    const gtidSet = meta.binlogGtid === "" ? null : parseGtidSet(meta.binlogGtid, flavor);
    return { position: { file: meta.binlogName, offset: Math.max(4, meta.binlogPos), gtidSet }, safeUntil: null };
  }
  if (options.origin === undefined) return { position: withoutGtid(config, master), safeUntil: null };
  const { file, offset, gtids, server: owner } = options.origin;
  const origin = { file, offset, gtidSet: gtids === null ? null : parseGtidSet(gtids, flavor) };
  return { position: withoutGtid(config, usable(origin, owner)), safeUntil: null };
}

/** `enable-gtid` with a start that has only a file and an offset: the set is counted from that file. */
async function withGtid({ world, config, flavor }: StartPointFacts, position: Position, signal: AbortSignal): Promise<Position> {
  if (!config.enableGtid || position.gtidSet !== null || position.file === "") return position;
  const gtidSet = await gtidSetAt(world, endpointOf(config.from), position, { serverId: config.serverId, flavor, signal });
  return { ...position, gtidSet };
}

function withoutGtid(config: SubtaskConfig, position: Position): Position {
  return config.enableGtid ? position : { ...position, gtidSet: null };
}
