/**
 * All comparisons of binlog positions go through here. GTIDs mean the same on every server of a topology, so they survive a failover that
 * changes the file names. Files and offsets are comparable only within one server's binlog; a task that uses them stops if the server
 * changes.
 *
 * MariaDB's numbers go back where two servers write in one domain. Positions before such a *setback* cover nothing that follows it.
 */
import {
  comparePositions,
  type GtidSet,
  gtidSetAhead,
  gtidSetContains,
  gtidSetHas,
  gtidSetIntersect,
  gtidSetSubtract,
  gtidSetUnion,
  type MysqlGtidSet,
  type Position,
} from "@skein/mysql";

/** An event's position. */
export interface EventPlace {
  readonly start: Position;
  /** Its GTIDs are those of the transactions that are complete with the event. */
  readonly end: Position;
  /** The GTID of the event's transaction; null if `end` is a transaction boundary. */
  readonly gtid: string | null;
}

/** Nothing beyond this offset is applied until a checkpoint extends it. */
export const horizonStepBytes = 64 * 1024 * 1024;
/** The same by GTID: as many more transactions of the server or domain at hand. */
export const horizonStepTransactions = 20_000n;
/** MySQL's executed GTIDs may omit a commit in progress that is already logged and sent to replicas. */
const committingMax = 1000n;

export class LogOrder {
  readonly by: "gtid" | "file";
  /** The last setback that the stream has reached, with the highest numbers before it. */
  setback: Position | null = null;

  constructor(by: "gtid" | "file") {
    this.by = by;
  }

  /** Whether the transaction that follows `before` has a number that its domain has already reached. */
  goesBack(before: Position, gtid: string): boolean {
    return this.by === "gtid" && before.gtidSet?.flavor === "mariadb" && before.gtidSet.hasGtid(gtid);
  }

  /** Notes a setback. False if one of `marks` lies after it and has a number that was passed before it, so that it orders nothing. */
  goBack(before: Position, gtid: string, marks: readonly Position[]): boolean {
    const highest = union(this.setback?.gtidSet ?? null, before.gtidSet);
    this.setback = { ...before, gtidSet: highest };
    return marks.every((mark) => {
      if (this.#isBeforeSetback(mark) || mark.gtidSet === null || highest === null || !has(mark, gtid)) return true;
      return gtidSetHas(gtidSetSubtract(mark.gtidSet, highest), gtid);
    });
  }

  /** The event's transaction is complete at `position`, which is an end of a transaction. */
  isCovered({ end, gtid }: Omit<EventPlace, "start">, position: Position): boolean {
    if (this.by === "file") return comparePositions(end, position) <= 0;
    return (gtid === null ? contains(position, end) : has(position, gtid)) && !this.#isBeforeSetback(position);
  }

  /** The event is before `until`, which may be within a transaction or guessed ahead. */
  isWithin(event: EventPlace, until: Position): boolean {
    return this.by === "file" ? comparePositions(event.start, until) < 0 : this.isCovered(event, until);
  }

  /** Whether everything after `end` is beyond `until`, a result of `seenUntil` or `leftBy`. */
  isPast(end: Position, until: Position): boolean {
    if (this.by === "file") return comparePositions(end, until) >= 0;
    if (until.gtidSet === null || end.gtidSet === null) return until.gtidSet === null;
    const left = gtidSetSubtract(until.gtidSet, end.gtidSet);
    // Numbers reserved for a retired server will never arrive.
    return left.flavor === "mysql" ? left.sources.every((source) => countOf(left, source) <= committingMax) : left.isEmpty;
  }

  /** Whether every transaction that is complete at `other` is also complete at `position`. */
  reaches(position: Position, other: Position): boolean {
    return this.by === "file" ? comparePositions(position, other) >= 0 : contains(position, other);
  }

  /** Whether an event ending there is within the horizon. */
  isBounded({ end, gtid }: Omit<EventPlace, "start">, horizon: Position): boolean {
    if (this.by === "file") return comparePositions(end, horizon) <= 0;
    return contains(horizon, end) && (gtid === null || has(horizon, gtid));
  }

  /** With the event's own transaction complete. */
  through({ end, gtid }: Omit<EventPlace, "start">): Position {
    if (this.by === "file" || gtid === null || end.gtidSet === null) return end;
    return { ...end, gtidSet: end.gtidSet.add(gtid) };
  }

  /** An upper bound on the transactions that were visible in the source when its binlog ended at `position`. */
  seenUntil(position: Position): Position {
    return this.by === "file" || position.gtidSet === null ? position : { ...position, gtidSet: withCommitting(position.gtidSet) };
  }

  /** Like `isWithin` for a result of `seenUntil`, but only if the event had really been logged by then. */
  wasLogged(event: EventPlace, until: Position): boolean {
    if (!this.isWithin(event, until)) return false;
    const { gtid, start } = event;
    if (this.by === "file" || gtid === null || until.gtidSet?.flavor !== "mysql" || comparePositions(start, until) < 0) return true;
    return gtidSetContains(until.gtidSet, gtidSetAhead(until.gtidSet, gtid, committingMax));
  }

  /** A horizon that covers both. */
  further(a: Position | null, b: Position | null): Position | null {
    if (a === null || b === null) return a ?? b;
    const later = comparePositions(a, b) >= 0 ? a : b;
    return this.by === "file" ? later : { ...later, gtidSet: union(a.gtidSet, b.gtidSet) };
  }

  /** A horizon beyond the recorded one, covering this event and those that follow. */
  ahead({ end, gtid }: Omit<EventPlace, "start">, recorded: Position | null): Position {
    const next = { file: end.file, offset: end.offset + horizonStepBytes, gtidSet: null };
    if (this.by === "file") return next;
    const known = union(recorded?.gtidSet ?? null, end.gtidSet);
    return { ...next, gtidSet: gtid === null || known === null ? known : gtidSetAhead(known, gtid, horizonStepTransactions) };
  }

  /** How far an earlier run may have applied changes beyond its checkpoint, capped at the source's current end. Null if not at all. */
  leftBy({ position, horizon }: { readonly position: Position; readonly horizon: Position | null }, master: Position): Position | null {
    if (horizon === null) return null;
    if (this.by === "file") return comparePositions(horizon, position) > 0 ? horizon : null;
    // A horizon from before `enable-gtid` was switched on has no GTIDs.
    const had = this.seenUntil(master).gtidSet;
    const until = { ...horizon, gtidSet: horizon.gtidSet === null || had === null ? had : gtidSetIntersect(horizon.gtidSet, had) };
    return contains(position, until) && !this.#isBeforeSetback(position) ? null : until;
  }

  /** Files alone do not tell, since a position may be another server's. */
  #isBeforeSetback(position: Position): boolean {
    return this.setback !== null && comparePositions(position, this.setback) <= 0 && contains(this.setback, position);
  }
}

/** For reading the binlog from a watermark, which may be from a server that has failed since. `start` has GTIDs only if they decide. */
export function orderSince(watermark: Position, enableGtid: boolean): { readonly order: LogOrder; readonly start: Position } {
  if (enableGtid && watermark.gtidSet?.isEmpty === false) return { order: new LogOrder("gtid"), start: watermark };
  return { order: new LogOrder("file"), start: { ...watermark, gtidSet: null } };
}

/** A position without GTIDs is one before the first transaction. */
function contains(position: Position, other: Position): boolean {
  if (other.gtidSet === null) return true;
  return position.gtidSet === null ? other.gtidSet.isEmpty : gtidSetContains(position.gtidSet, other.gtidSet);
}

function has(position: Position, gtid: string): boolean {
  return position.gtidSet !== null && !position.gtidSet.isEmpty && gtidSetHas(position.gtidSet, gtid);
}

function union(a: GtidSet | null, b: GtidSet | null): GtidSet | null {
  return a === null || b === null ? (a ?? b) : gtidSetUnion(a, b);
}

function countOf(set: MysqlGtidSet, source: string): bigint {
  return set.intervals(source).reduce((sum, { start, end }) => sum + end - start, 0n);
}

function withCommitting(set: GtidSet): GtidSet {
  if (set.flavor !== "mysql") return set;
  const lastOf = (source: string) => (set.intervals(source).at(-1)?.end ?? 1n) - 1n;
  return set.sources.reduce((sum, source) => sum.ahead(`${source}:${lastOf(source)}`, committingMax), set);
}
