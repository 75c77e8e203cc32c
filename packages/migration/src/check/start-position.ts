/** The precheck of where an `incremental` task is told to begin. */
import { isCodedError, timeLimit, type World } from "@skein/base";
import { type GtidSet, gtidSetAt, gtidSetContains, MysqlServerError, openBinlogStream, parseGtidSet } from "@skein/mysql";
import type { SubtaskConfig } from "../config/subtask-config.ts";
import { endpointOf } from "../endpoint.ts";
import { isServerFault } from "../errors.ts";
import { endOfLog } from "../relay/source-log.ts";
import { positionAtTime } from "../sync/log/start-time.ts";
import { type CheckProblem, fail, missedChanges } from "./core/report.ts";
import type { Source } from "./source-facts.ts";

type Meta = NonNullable<SubtaskConfig["meta"]>;

interface Start {
  readonly meta: Meta | null;
  readonly startTime: string;
}

const positionTimeMsMax = 15_000;
/** To look a time up, two binlog files are read through. */
const startTimeMsMax = 5 * 60_000;

const primarysTimes =
  "the source has logged changes of another server, with that server's times: if the target's rows were taken from this replica, start earlier by its lag at that time, or use `meta`";

const insideTransaction =
  "binlog-pos is inside a transaction: its earlier changes are left out, and the task may stop with 36069; use the position of the GTID event before it, which SHOW BINLOG EVENTS lists";

export async function positionProblems(world: World, source: Source, start: Start, signal: AbortSignal): Promise<readonly CheckProblem[]> {
  const problems = await readingProblems(world, source, start, signal);
  return problems.length > 0 || start.startTime !== "" || start.meta === null
    ? problems
    : await disagreement(world, source, start.meta, signal);
}

/** `enable-gtid` decides which half of `meta` counts, so a user who has corrected only the other loses the changes in between. */
async function disagreement(world: World, { subtask, connection }: Source, meta: Meta, signal: AbortSignal): Promise<CheckProblem[]> {
  if (meta.binlogName === "" || meta.binlogGtid === "") return [];
  using limit = timeLimit(world.clock, positionTimeMsMax, [signal]);
  const { flavor } = connection;
  try {
    const given = parseGtidSet(meta.binlogGtid, flavor);
    const position = { file: meta.binlogName, offset: Math.max(4, meta.binlogPos), gtidSet: null };
    const there = await gtidSetAt(world, endpointOf(subtask.from), position, { serverId: readerId(world), flavor, signal: limit.signal });
    const [used, ignored] = subtask.enableGtid ? [given, there] : [there, given];
    if (gtidSetContains(ignored, used)) return [];
    const [counts, other] = subtask.enableGtid ? ["binlog-gtid", "binlog-pos"] : ["binlog-pos", "binlog-gtid"];
    return missedChanges(
      `${counts} is later than ${other}, which is ignored with enable-gtid: ${subtask.enableGtid}, so the changes in between are left out`,
    );
  } catch (error) {
    signal.throwIfAborted();
    // The half that is ignored may be of another server, or purged.
    if (limit.isOver || isServerFault(error)) return [];
    throw error;
  }
}

const readerId = (world: World): number => 429_496_729 + world.random.below(100_000);

async function readingProblems(
  world: World,
  { subtask, connection }: Source,
  { meta, startTime }: Start,
  signal: AbortSignal,
): Promise<readonly CheckProblem[]> {
  const limitMs = startTime === "" ? positionTimeMsMax : startTimeMsMax;
  using limit = timeLimit(world.clock, limitMs, [signal]);
  try {
    const endpoint = endpointOf(subtask.from);
    const serverId = readerId(world);
    if (startTime !== "") {
      const { origins } = await positionAtTime(world, startTime, { connection, endpoint, serverId, retryCountMax: 0 }, limit.signal);
      const own = Number((await connection.query("SELECT @@server_id", limit.signal)).rows[0]?.[0]);
      return origins.values().some((id) => id !== own) ? missedChanges(primarysTimes) : [];
    }
    if (meta === null) return [];
    const gtidSet = meta.binlogGtid === "" || !subtask.enableGtid ? null : parseGtidSet(meta.binlogGtid, connection.flavor);
    const stream = openBinlogStream(world, endpoint, {
      serverId,
      start: { file: meta.binlogName, offset: meta.binlogPos === 0 ? 4 : meta.binlogPos, gtidSet },
      untilEnd: true,
      retryCountMax: 0,
      signal: limit.signal,
    });
    for await (const events of stream) {
      // With GTIDs, replication goes back to the start of the transaction.
      if (subtask.enableGtid) break;
      const first = events.find(({ kind }) => kind !== "rotate" && kind !== "format");
      if (first !== undefined) return first.kind === "tableMap" || first.kind === "rowsQuery" ? missedChanges(insideTransaction) : [];
    }
    return gtidSet === null ? [] : omittedOrigins(gtidSet, (await endOfLog(connection, limit.signal)).gtidSet);
  } catch (error) {
    signal.throwIfAborted();
    if (limit.isOver) return fail(`the source did not send the start position within ${limitMs / 1000} seconds`);
    const { cause } = error as Error;
    if (cause instanceof MysqlServerError) return fail(`ERROR ${cause.errno} (${cause.sqlState}): ${cause.serverMessage}`);
    if (error instanceof Error)
      return fail(isCodedError(error) ? `${error.detail}${error.rawCause === "" ? "" : `: ${error.rawCause}`}` : error.message);
    throw error;
  }
}

/** A set that was copied in part, or from a single event, says that nothing of the other domains or servers is applied. */
function omittedOrigins(start: GtidSet, logged: GtidSet | null): CheckProblem[] {
  const originsOf = (set: GtidSet | null) =>
    set === null
      ? []
      : set.flavor === "mysql"
        ? set.sources.map((source) => `server ${source}`)
        : set.gtids.map(({ domain }) => `domain ${domain}`);
  const named = new Set(originsOf(start));
  const omitted = originsOf(logged).filter((origin) => !named.has(origin));
  if (omitted.length === 0) return [];
  return missedChanges(
    `binlog-gtid names nothing of ${omitted.join(", ")}, so all of those transactions are replicated, also ones that the target has`,
  );
}
