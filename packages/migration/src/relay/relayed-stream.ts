/**
 * A task's binlog stream. It comes from the relay log wherever that has the task's position, and from the source elsewhere.
 * It switches only between transactions, so the reader sees each one exactly once.
 */
import { TaskGroup, type World } from "@skein/base";
import {
  type BinlogEvent,
  type BinlogStreamOptions,
  comparePositions,
  isFrame,
  type MysqlEndpoint,
  openBinlogStream,
  type Position,
} from "@skein/mysql";
import { dmErrors } from "../errors.ts";
import { type Batches, hasGtidsAt, readSegment } from "./read-segment.ts";
import type { Relay } from "./relay.ts";
import type { Segment } from "./segment.ts";
import { continues, readSourceLog } from "./source-log.ts";

export interface RelayedStreamOptions extends BinlogStreamOptions {
  readonly by: "gtid" | "position";
  readonly signal: AbortSignal;
  /** The source's relay on this worker, which may start and stop at any time. */
  readonly relay: (() => Relay | null) | undefined;
  readonly onSwitch?: (type: "local" | "remote") => void;
}

const lookPauseMs = 250;
/** Checking a position can mean reading a whole file, so failed checks become rarer. */
const lookPauseMsMax = 60_000;

export function openRelayedStream(world: World, endpoint: MysqlEndpoint, options: RelayedStreamOptions): Batches {
  return new RelayedStream(world, endpoint, options).read();
}

class RelayedStream {
  readonly #world: World;
  readonly #endpoint: MysqlEndpoint;
  readonly #options: RelayedStreamOptions;
  /** The last point between two transactions that the reader has passed. */
  #position: Position;
  #isBetween = true;
  #owner: string | undefined;
  #reconnectCount = 0;
  /** Set when the stream can continue in the relay log. */
  #segment: Segment | null = null;

  constructor(world: World, endpoint: MysqlEndpoint, options: RelayedStreamOptions) {
    this.#world = world;
    this.#endpoint = endpoint;
    this.#options = options;
    this.#position = options.start;
    this.#owner = options.owner;
  }

  async *read(): Batches {
    const first = await this.#segmentWith(this.#position);
    if (first !== null && (await this.#isSameLog(first, this.#position, this.#options.signal))) this.#segment = first;
    do {
      if (this.#segment !== null) yield* this.#fromRelay(this.#segment);
      yield* this.#fromSource();
    } while (this.#segment !== null);
  }

  async *#fromRelay(segment: Segment): Batches {
    const { onSwitch, untilEnd, signal } = this.#options;
    onSwitch?.("local");
    this.#owner = segment.owner;
    const waits = () => untilEnd !== true && this.#willExtend(segment);
    try {
      for await (const events of readSegment(this.#world, segment, this.#position, waits, signal)) yield this.#note(events, true);
    } catch (error) {
      if (!this.#isBetween || !dmErrors.relayDamaged.is(error)) throw error;
      this.#world.log.warn("reading from the source instead of the relay log", { error });
    }
    if (!this.#isBetween) {
      segment.damaged.add(this.#position.file);
      throw dmErrors.relayDamaged([segment.pathOf(this.#position.file)]);
    }
  }

  async *#fromSource(): Batches {
    const options = this.#options;
    options.onSwitch?.("remote");
    this.#segment = null;
    const leave = new AbortController();
    await using group = new TaskGroup(options.signal);
    if (options.relay !== undefined && options.untilEnd !== true) group.spawn((signal) => this.#watchRelay(leave, signal));
    const stream = openBinlogStream(this.#world, this.#endpoint, {
      ...options,
      start: this.#position,
      owner: this.#owner,
      signal: AbortSignal.any([options.signal, leave.signal]),
      onReconnect: (error, from) => {
        // The address may lead to another server now.
        this.#reconnectCount++;
        this.#segment = null;
        options.onReconnect?.(error, from);
      },
    });
    try {
      for await (const events of stream) {
        if (leave.signal.aborted) return;
        const count = this.#segment === null ? 0 : events.findLastIndex((event) => event.endsTransaction) + 1;
        // By GTID, the source starts at the head of a file, so framing events say nothing about the reader's position.
        yield this.#note(count === 0 ? events : events.slice(0, count), options.by === "position");
        if (count > 0) return;
      }
    } catch (error) {
      if (options.signal.aborted || !leave.signal.aborted) throw error;
    }
  }

  /** Looks for the position of a moment ago, because a reader that keeps up with the source is often just ahead of the relay. */
  async #watchRelay(leave: AbortController, signal: AbortSignal): Promise<void> {
    for (let pauseMs = lookPauseMs; !leave.signal.aborted;) {
      const [position, reconnectCount] = [this.#position, this.#reconnectCount];
      await this.#world.clock.sleep(pauseMs, signal);
      const segment = this.#segment === null ? await this.#segmentWith(position) : null;
      if (segment === null || !this.#willExtend(segment)) continue;
      if ((await this.#isSameLog(segment, position, signal)) && reconnectCount === this.#reconnectCount) {
        this.#segment = segment;
        if (this.#isBetween) leave.abort();
      } else pauseMs = Math.min(lookPauseMsMax, pauseMs * 2);
    }
  }

  #note(events: readonly BinlogEvent[], framesCount: boolean): readonly BinlogEvent[] {
    for (const event of events) {
      if (event.kind === "heartbeat") continue;
      if (!isFrame(event)) this.#isBetween = event.endsTransaction;
      if (event.endsTransaction || (this.#isBetween && framesCount)) this.#position = event.end;
    }
    return events;
  }

  #willExtend(segment: Segment): boolean {
    return this.#options.relay?.()?.willExtend(segment) === true;
  }

  async #segmentWith(position: Position): Promise<Segment | null> {
    const segment = this.#options.relay?.()?.segment ?? null;
    if (segment === null || segment.damaged.has(position.file) || comparePositions(position, segment.end) > 0) return null;
    return (await this.#world.disk.stat(segment.pathOf(position.file)))?.kind === "file" ? segment : null;
  }

  /** File names and offsets repeat on other servers, and after a reset of the binlog. */
  async #isSameLog(segment: Segment, position: Position, signal: AbortSignal): Promise<boolean> {
    const world = this.#world;
    const { end } = segment;
    try {
      if (!(await continues(world, await readSourceLog(world, this.#endpoint, signal), segment, end, signal))) return false;
      if (this.#options.by === "gtid") return await hasGtidsAt(world, segment, position, signal);
      return this.#owner === undefined || this.#owner === segment.owner;
    } catch (error) {
      signal.throwIfAborted();
      world.log.warn("cannot check the relay log; reading from the source", { error });
      return false;
    }
  }
}
