/**
 * Streams a server's binlog over the replication protocol.
 *
 * After a lost connection, the stream resumes from the last complete transaction and skips the events that it has already
 * delivered, so the reader sees every event once and in order.
 */

import { Backoff, ByteWriter, Channel, type World, yieldInOrder } from "@skein/base";
import type { MysqlEndpoint } from "../client/authenticate.ts";
import { openSocketConnection, type SocketConnection } from "../client/connection.ts";
import { MysqlConnectionError, MysqlServerError } from "../client/errors.ts";
import { replicaHost } from "../client/replicas.ts";
import type { Answer } from "../client/server-socket.ts";
import { framePacket } from "../core/packet-framer.ts";
import { isEof, parseErr } from "../core/result-packets.ts";
import { binlogErrors } from "../errors.ts";
import { MariadbGtidSet } from "../gtid/mariadb-gtid-set.ts";
import { MysqlGtidSet } from "../gtid/mysql-gtid-set.ts";
import { BinlogDecoder } from "./core/decoder.ts";
import { eventType } from "./core/event-types.ts";
import type { BinlogEvent } from "./core/events.ts";
import { MalformedBinlogError } from "./core/malformed.ts";
import { firstOffset, type Position } from "./core/position.ts";
import { RawBatch } from "./core/raw-batch.ts";
import { logOwner } from "./log-owner.ts";
import { binlogTools, eventBytesMaxDefault, unpackPayload } from "./tools.ts";

export interface BinlogStreamOptions {
  /** Must be unique among the source's replicas. Readers that stop at the end of the log may share 0. */
  readonly serverId: number;
  readonly start: Position;
  /** Whether to start by GTID set or by file and offset. Default: by GTID if the start has a set. */
  readonly by?: "gtid" | "position";
  /** The server that the start's file and offset belong to, as `logOwner` names it. Default: the one that answers first. */
  readonly owner?: string | undefined;
  /** Asks MariaDB for the statements that annotate rows from the start. Otherwise they are requested once a partial row image needs them. */
  readonly withAnnotations?: boolean;
  /** How often an idle source sends a heartbeat. Default 10 s. */
  readonly heartbeatMs?: number;
  /** Ends at the present end of the log instead of waiting for more. */
  readonly untilEnd?: boolean;
  /** How many consecutive connections may fail without delivering an event. Default 20. */
  readonly retryCountMax?: number;
  readonly eventBytesMax?: number;
  /** A busy source's events are collected this long. Each read costs as much as several small transactions. Default 0. */
  readonly gatherMs?: number;
  readonly signal?: AbortSignal;
  /** Called on each reconnect with the error that caused it. */
  readonly onReconnect?: (error: Error, from: Position) => void;
}

/** The socket is paused when this many bytes are waiting for the reader. */
const aheadBytesMax = 1024 * 1024;
/** A read of this size is worth its cost, and more is probably waiting. */
const gatheredBytesMin = 32 * 1024;
/** Events that are already waiting would otherwise be decoded in one turn of the event loop, which delays heartbeats. */
const turnBytesMax = 48 * 1024;
const comRegisterSlave = 0x15;
const comBinlogDump = 0x12;
const comBinlogDumpGtid = 0x1e;
const dumpNonBlocking = 1;
const dumpAnnotations = 2;
const offset32Max = 0xffff_ffff;

/** Server errors that are worth a reconnect: shutdown, kill, lost connection, too many connections. */
const passingErrors: ReadonlySet<number> = new Set([
  1040, 1053, 1077, 1079, 1158, 1159, 1160, 1161, 1203, 1317, 1927, 2006, 2013, 3159, 4031,
]);

/**
 * Batches of events as they arrive. Errors: coded 36069 when the source refuses, sends what cannot be read, or cannot be
 * reached `retryCountMax` times; the abort reason when `signal` aborts.
 */
export async function* openBinlogStream(
  world: World,
  endpoint: MysqlEndpoint,
  options: BinlogStreamOptions,
): AsyncGenerator<readonly BinlogEvent[], void, void> {
  const progress = new Progress(options);
  const byGtid = (options.by ?? (options.start.gtidSet === null ? "position" : "gtid")) === "gtid";
  const retryCountMax = options.retryCountMax ?? 20;
  const backoff = new Backoff({ minMs: 100, maxMs: 5000 }, () => world.random.float());
  let failures = 0;
  let asked = options;
  for (;;) {
    options.signal?.throwIfAborted();
    try {
      for await (const events of streamOnce(world, endpoint, asked, progress, byGtid)) {
        const fresh = progress.take(events);
        if (fresh.length === 0) continue;
        failures = 0;
        backoff.reset();
        yield fresh;
      }
      options.signal?.throwIfAborted();
      if (options.untilEnd === true) return;
      // A server that is shutting down ends the stream cleanly, as if the log were complete.
      throw new MysqlConnectionError("ECONNRESET", endpoint, "the source ended the stream, as it does when it shuts down");
    } catch (error) {
      options.signal?.throwIfAborted();
      if (error instanceof AnnotationsNeeded) {
        asked = { ...options, withAnnotations: true };
        progress.reconnect();
        continue;
      }
      if (error instanceof MalformedBinlogError) throw binlogErrors.getEvent([error.message], error);
      const canHelp = error instanceof MysqlConnectionError || (error instanceof MysqlServerError && passingErrors.has(error.errno));
      if (!canHelp) {
        if (error instanceof MysqlServerError) throw binlogErrors.getEvent([serverText(error)], error);
        throw error;
      }
      if (++failures > retryCountMax) throw binlogErrors.getEvent([error.message], error);
      options.onReconnect?.(error, progress.restart);
      progress.reconnect();
      await world.clock.sleep(backoff.next(), options.signal);
    }
  }
}

class AnnotationsNeeded extends Error {}

function serverText(error: MysqlServerError): string {
  return `ERROR ${error.errno} (${error.sqlState}): ${error.serverMessage}`;
}

/** Tracks delivered events, so that a new connection repeats none. */
class Progress {
  /** The end of the last fully delivered transaction. */
  restart: Position;
  /** The server that the positions belong to; null before the first connection. */
  owner: string | null;
  /** Events delivered since then. */
  #since = 0;
  /** Events to skip because an earlier connection delivered them. */
  #toSkip = 0;
  #gtid: string | null = null;
  #hasDelivered = false;
  #isReconnected = false;
  #file: string;

  constructor({ start, owner }: BinlogStreamOptions) {
    this.owner = owner ?? null;
    this.restart = start;
    this.#file = start.file;
  }

  reconnect(): void {
    this.#toSkip = this.#since;
    this.#isReconnected = this.#hasDelivered;
  }

  /** Whether a transaction is partly delivered. */
  get isMidTransaction(): boolean {
    return this.#since > 0;
  }

  /** Returns the events that have not been delivered yet. */
  take(events: readonly BinlogEvent[]): readonly BinlogEvent[] {
    if (this.#toSkip === 0 && !this.#isReconnected) {
      for (const event of events) this.#note(event);
      return events;
    }
    return events.filter((event) => this.#isNew(event));
  }

  #isNew(event: BinlogEvent): boolean {
    if (isFrame(event)) {
      // A connection's opening events are repeats, unless it starts in another file.
      const isKnown = this.#isReconnected && (event.kind !== "rotate" || event.nextFile === this.#file);
      if (!isKnown) this.#note(event);
      return !isKnown;
    }
    this.#isReconnected = event.kind === "heartbeat" ? this.#isReconnected : false;
    if (event.kind === "heartbeat") return true;
    if (this.#toSkip === 0) {
      this.#note(event);
      return true;
    }
    if (event.kind === "gtid" && event.gtid !== this.#gtid) {
      throw new MalformedBinlogError(
        `after reconnecting, the source continues with transaction ${event.gtid}, in the middle of ${this.#gtid}`,
      );
    }
    this.#toSkip--;
    return false;
  }

  #note(event: BinlogEvent): void {
    this.#hasDelivered = true;
    if (event.kind === "rotate") this.#file = event.nextFile;
    if (event.kind === "heartbeat") return;
    if (event.endsTransaction || (this.#since === 0 && isFrame(event))) {
      this.restart = event.end;
      this.#since = 0;
      return;
    }
    if (isFrame(event)) return;
    if (event.kind === "gtid") this.#gtid = event.gtid;
    this.#since++;
  }
}

/** Framing events belong to no transaction, and their number can differ between connections. */
export function isFrame(event: BinlogEvent): boolean {
  return (
    event.kind === "rotate" || event.kind === "format" || event.kind === "previousGtids" || event.kind === "stop" || event.kind === "other"
  );
}

async function* streamOnce(
  world: World,
  endpoint: MysqlEndpoint,
  options: BinlogStreamOptions,
  progress: Progress,
  byGtid: boolean,
): AsyncGenerator<readonly BinlogEvent[], void, void> {
  const { restart } = progress;
  for await (const { packets, decoder, isFar } of openRawStream(world, endpoint, options, progress, byGtid)) {
    let batch: BinlogEvent[] = [];
    for (const packet of packets) {
      const event = decoder.decode(packet);
      if (isFar && decoder.position.file === restart.file && decoder.position.offset <= restart.offset) continue;
      if (event.kind === "rows" && event.omittedColumns === "unknown" && options.withAnnotations !== true) {
        // The next connection's opening events count as repeats.
        if (batch.length > 0) yield batch;
        throw new AnnotationsNeeded();
      }
      // Left out, so that a transaction has the same events on every connection.
      if (packet[4] === eventType.annotateRows) continue;
      if (event.kind !== "payload") {
        batch.push(event);
        continue;
      }
      if (batch.length > 0) yield batch;
      batch = [];
      yield* unpackPayload(decoder, event, options.eventBytesMax ?? eventBytesMaxDefault);
    }
    if (batch.length > 0) yield batch;
  }
}

/** One connection's events as bytes, and a decoder that is set up for them. */
export async function* openRawStream(
  world: World,
  endpoint: MysqlEndpoint,
  options: BinlogStreamOptions,
  progress = new Progress(options),
  byGtid = false,
): AsyncGenerator<{ readonly packets: readonly Buffer[]; readonly decoder: BinlogDecoder; readonly isFar: boolean }, void, void> {
  const { restart } = progress;
  const eventBytesMax = options.eventBytesMax ?? eventBytesMaxDefault;
  const heartbeatMs = options.heartbeatMs ?? 10_000;
  const signal = options.signal === undefined ? {} : { signal: options.signal };
  const connection = await openSocketConnection(world, { ...endpoint, session: {} }, { mode: "text", ...signal });
  const onAbort = () => connection.destroy();
  options.signal?.addEventListener("abort", onAbort, { once: true });
  let watch: { cancel(): void } | undefined;
  try {
    const hasChecksums = await prepare(connection, restart, heartbeatMs, byGtid, options.signal);
    await checkOwner(connection, progress, byGtid, options.signal);
    // The protocol cannot request an offset over 32 bits, so read from the start of the file and skip ahead.
    const isFar = !byGtid && restart.offset > offset32Max;
    const from: Position = byGtid
      ? { file: "", offset: firstOffset, gtidSet: restart.gtidSet }
      : isFar
        ? { ...restart, offset: firstOffset }
        : restart;
    const decoder = new BinlogDecoder({ tools: binlogTools, fromFile: false, start: from, hasChecksums, eventBytesMax });
    const channel = new Channel<RawBatch>(aheadBytesMax, (batch) => batch.sizeBytes);
    const answer = new DumpAnswer(connection, channel, world.clock, options.gatherMs ?? 0);
    // A reader without an id is not listed as a replica and does not displace one.
    if (options.serverId !== 0)
      connection.socket.send(framePacket(registerPacket(options.serverId, endpoint.port), 0), answer.registration);
    connection.socket.send(framePacket(dumpPacket(connection, from, options, byGtid), 0), answer);
    watch = watchSilence(world, connection, answer, heartbeatMs);
    let turnBytes = 0;
    for await (const batch of channel) {
      answer.resumeWhenDrained();
      yield { packets: batch.events(), decoder, isFar };
      turnBytes += batch.sizeBytes;
      if (turnBytes < turnBytesMax) continue;
      turnBytes = 0;
      await yieldInOrder(world.clock);
    }
  } finally {
    watch?.cancel();
    options.signal?.removeEventListener("abort", onAbort);
    connection.destroy();
  }
}

/** Treats the source as lost after three missed heartbeats, even if the socket is still open. */
function watchSilence(world: World, connection: SocketConnection, answer: DumpAnswer, heartbeatMs: number): { cancel(): void } {
  const silentMsMax = Math.max(3 * heartbeatMs, 1000);
  let heardMs = world.clock.monotonicMs();
  let heardPackets = answer.packetCount;
  const check = () => {
    const nowMs = world.clock.monotonicMs();
    if (answer.packetCount !== heardPackets || answer.isPaused) {
      heardPackets = answer.packetCount;
      heardMs = nowMs;
    } else if (nowMs - heardMs > silentMsMax) {
      connection.socket.destroy(
        new MysqlConnectionError("ETIMEDOUT", connection.endpoint, `the source sent nothing for ${Math.round(nowMs - heardMs)} ms`),
      );
      return;
    }
    timer = world.clock.timer(heartbeatMs, check);
  };
  let timer = world.clock.timer(heartbeatMs, check);
  return { cancel: () => timer.cancel() };
}

/** Tells the server what this replica understands; true when the stream will have checksums. */
async function prepare(
  connection: SocketConnection,
  start: Position,
  heartbeatMs: number,
  byGtid: boolean,
  signal: AbortSignal | undefined,
): Promise<boolean> {
  const period = Math.round(heartbeatMs * 1_000_000);
  const isMariadb = connection.flavor === "mariadb";
  const names = isMariadb ? ["master"] : ["master", "source"];
  const assignments = names.flatMap((name) => [
    `@${name}_binlog_checksum = @@global.binlog_checksum`,
    `@${name}_heartbeat_period = ${period}`,
  ]);
  // While the reader is slow the source must wait, not hang up.
  assignments.push("net_write_timeout = 28800", "net_read_timeout = 28800");
  if (isMariadb) {
    assignments.push("@mariadb_slave_capability = 4");
    if (byGtid) {
      const state = start.gtidSet instanceof MariadbGtidSet ? start.gtidSet.toString() : "";
      assignments.push(`@slave_connect_state = '${state}'`, "@slave_gtid_strict_mode = 0", "@slave_gtid_ignore_duplicates = 0");
    }
  }
  await connection.execute(`SET ${assignments.join(", ")}`, signal);
  const { rows } = await connection.query("SELECT @@global.binlog_checksum", signal);
  return rows[0]?.[0] === "CRC32";
}

/** An address may lead to another server after a failover, where the same file name may stand for other events. */
async function checkOwner(
  connection: SocketConnection,
  progress: Progress,
  byGtid: boolean,
  signal: AbortSignal | undefined,
): Promise<void> {
  const owner = await logOwner(connection, signal);
  const hasMoved = progress.owner !== null && progress.owner !== owner;
  if (hasMoved && !byGtid) {
    const { file, offset } = progress.restart;
    throw binlogErrors.getEvent([`(${file}, ${offset}) is a position of server ${progress.owner}, and the source is server ${owner} now`]);
  }
  // Another server may split the same transaction into different events.
  if (hasMoved && progress.isMidTransaction) {
    throw binlogErrors.getEvent([`the source is server ${owner} now, and was server ${progress.owner} when this transaction began`]);
  }
  progress.owner = owner;
}

function registerPacket(serverId: number, port: number): Uint8Array {
  const writer = new ByteWriter(64, 1024);
  writer
    .u8(comRegisterSlave)
    .u32(serverId)
    .u8(replicaHost.length)
    .bytes(Buffer.from(replicaHost, "latin1"))
    .u8(0)
    .u8(0)
    .u16(port & 0xffff)
    .u32(0)
    .u32(0);
  return writer.take();
}

function dumpPacket(connection: SocketConnection, from: Position, options: BinlogStreamOptions, byGtid: boolean): Uint8Array {
  const annotations = options.withAnnotations === true && connection.flavor === "mariadb" ? dumpAnnotations : 0;
  const flags = (options.untilEnd === true ? dumpNonBlocking : 0) | annotations;
  const writer = new ByteWriter(256, 1024 * 1024 * 256);
  if (byGtid && connection.flavor === "mysql") {
    const set = (from.gtidSet instanceof MysqlGtidSet ? from.gtidSet : new MysqlGtidSet()).encode();
    writer
      .u8(comBinlogDumpGtid)
      .u16(flags | 4)
      .u32(options.serverId)
      .u32(0)
      .u64(BigInt(firstOffset))
      .u32(set.length)
      .bytes(set);
  } else {
    writer.u8(comBinlogDump).u32(from.offset).u16(flags).u32(options.serverId).bytes(Buffer.from(from.file, "utf8"));
  }
  return writer.take();
}

/** The endless answer to a dump command: each packet is 0x00 and an event. */
class DumpAnswer implements Answer {
  /** Handles the registration, which is sent first. A refusal is ignored because the dump reports it more clearly. */
  readonly registration: Answer = { onPacket: () => true, onFailure: () => {} };
  readonly #connection: SocketConnection;
  readonly #channel: Channel<RawBatch>;
  readonly #clock: World["clock"];
  readonly #gatherMs: number;
  #readAtMs = Number.NEGATIVE_INFINITY;
  #batch = new RawBatch();
  #waiting: RawBatch[] = [];
  packetCount = 0;
  isPaused = false;

  constructor(connection: SocketConnection, channel: Channel<RawBatch>, clock: World["clock"], gatherMs: number) {
    this.#clock = clock;
    this.#gatherMs = gatherMs;
    this.#connection = connection;
    this.#channel = channel;
  }

  onPacket(bytes: Buffer, start: number, end: number): boolean {
    this.packetCount++;
    const first = bytes[start];
    if (first === 0) {
      this.#batch.add(bytes, start, end);
      return false;
    }
    this.onChunkEnd();
    if (first === 0xff) {
      const { errno, sqlState, message } = parseErr(bytes, start, end);
      this.onFailure(new MysqlServerError(errno, sqlState, message));
      return true;
    }
    if (!isEof(bytes, start, end)) throw new Error("a packet of the binlog begins with an unknown byte");
    this.#isEnded = true;
    if (this.#waiting.length === 0) this.#channel.close();
    return true;
  }

  #isEnded = false;
  #failure: Error | undefined;

  onChunkEnd(): void {
    const batch = this.#batch;
    if (batch.isEmpty) return;
    this.#batch = new RawBatch();
    if (this.#waiting.length === 0 && this.#channel.trySend(batch)) return this.#gatherAfter(batch);
    this.#waiting.push(batch);
    this.isPaused = true;
    this.#connection.socket.pause();
  }

  /** Pauses only when small reads follow each other closely, so a quiet source's events are never delayed. */
  #gatherAfter({ sizeBytes }: RawBatch): void {
    if (this.#gatherMs === 0) return;
    const previousMs = this.#readAtMs;
    this.#readAtMs = this.#clock.monotonicMs();
    if (sizeBytes >= gatheredBytesMin || this.#readAtMs - previousMs >= this.#gatherMs / 2) return;
    const { socket } = this.#connection;
    socket.pause();
    this.#clock.timer(this.#gatherMs, () => {
      if (!this.isPaused) socket.resume();
    });
  }

  /** Called when the reader takes a batch. Queues waiting events and resumes the socket if there is room. */
  resumeWhenDrained(): void {
    while (this.#waiting.length > 0) {
      const batch = this.#waiting[0] as RawBatch;
      if (!this.#channel.trySend(batch)) return;
      this.#waiting.shift();
    }
    if (this.#failure !== undefined) {
      if (this.#channel.length === 0) this.#channel.fail(this.#failure);
    } else if (this.#isEnded) this.#channel.close();
    else if (this.isPaused) {
      this.isPaused = false;
      this.#connection.socket.resume();
    }
  }

  /** Events that came before the failure are handed over first. */
  onFailure(error: Error): void {
    this.#failure ??= error;
    if (this.#waiting.length === 0 && this.#channel.length === 0) this.#channel.fail(this.#failure);
  }
}
