/** Replicates up to `--until`. It returns only if the target is exactly there; a target that is further is an error. */
import { type Connection, currentPosition, formatPosition, openBinlogStream, type Position } from "@skein/mysql";
import { mayLag } from "../check/replicated-changes.ts";
import { endpointOf } from "../endpoint.ts";
import { dmErrors } from "../errors.ts";
import { LogOrder } from "../sync/log/core/log-order.ts";
import { loggedSeconds, positionAtTime, secondsOf } from "../sync/log/start-time.ts";
import { sourceSeconds } from "../sync/source-link.ts";
import type { ReplicationOptions } from "./addition.ts";
import { isPast, parseUntil } from "./core/until.ts";
import { createGate } from "./gate.ts";
import { compareAtEnd } from "./last-comparison.ts";
import { connect } from "./servers.ts";
import { streamEnded, type UnitRunner } from "./unit-runner.ts";

const byFile = new LogOrder("file");

export async function runUntil(options: ReplicationOptions, runner: UnitRunner, text: string, signal: AbortSignal): Promise<void> {
  const { config, throttle } = options;
  const until = parseUntil(text, config);
  if (until.by === "time") return runUntilTime(options, runner, text, signal);
  const order = new LogOrder(until.by);
  const isEnd = (position: Position) => (until.by === "gtid" || position.file !== "") && order.reaches(position, until.position);
  let beganBefore = false;
  const gate = createGate(throttle, (position) => {
    const hasEnded = isEnd(position);
    beganBefore ||= !hasEnded && position.gtidSet !== null;
    return hasEnded;
  });
  const unit = await options.openMain({ gate });
  await runner.run(unit, signal);
  if (unit.flushed === null || !isEnd(unit.flushed)) throw streamEnded(config);
  const furthest = unit.furthest(unit.flushed);
  const isFirst = beganBefore && order.reaches(unit.flushed, furthest);
  if (isPast(furthest, until.position, isFirst)) throw dmErrors.untilPassed([text, formatPosition(furthest)]);
  await compareAtEnd(options, unit, unit.flushed, signal);
}

/** Ends before the first transaction that is not older, which is where `--start-time` begins. */
async function runUntilTime(options: ReplicationOptions, runner: UnitRunner, text: string, signal: AbortSignal): Promise<void> {
  const { world, config, throttle } = options;
  const order = new LogOrder(config.enableGtid ? "gtid" : "file");
  await using source = await connect(world, config.from, signal);
  const seconds = await secondsOf(text, source, signal);
  let hasMetLater = false;
  const unit = await options.openMain({
    gate: createGate(throttle, (_, next) => (hasMetLater = next !== null && loggedSeconds(next) >= seconds)),
  });
  // An idle source sends no later transaction, but a replica that lags may yet log earlier ones.
  const isIdleAtEnd = async (own: AbortSignal) => {
    await world.clock.sleep(1000, own);
    if ((await sourceSeconds(source, signal)) < seconds || (await mayLag(source, signal))) return false;
    const end = await currentPosition(source, signal);
    return unit.applied !== null && order.reaches(unit.applied, end);
  };
  const wasIdle = await runner.run(unit, signal, isIdleAtEnd);
  if (unit.flushed === null || !(wasIdle || hasMetLater)) throw streamEnded(config);
  const furthest = unit.furthest(unit.flushed);
  if (await includesTime(options, source, text, furthest, signal)) throw dmErrors.untilPassed([text, formatPosition(furthest)]);
  await compareAtEnd(options, unit, unit.flushed, signal);
}

/** Whether a transaction from that time on ends at or before `end`. */
async function includesTime(
  { world, config }: ReplicationOptions,
  connection: Connection,
  time: string,
  end: Position,
  signal: AbortSignal,
) {
  const endpoint = endpointOf(config.from);
  const seconds = await secondsOf(time, connection, signal);
  try {
    const { position: start } = await positionAtTime(world, time, { connection, endpoint, serverId: 0 }, signal);
    for await (const events of openBinlogStream(world, endpoint, { serverId: 0, start, by: "position", untilEnd: true, signal })) {
      const first = events.find((event) => event.kind === "gtid" && loggedSeconds(event) >= seconds);
      if (first !== undefined) return byFile.reaches(end, first.end);
    }
  } catch (error) {
    if (!dmErrors.startTimeTooLate.is(error)) throw error;
  }
  return false;
}
