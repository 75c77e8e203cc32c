/** Pulls one source's binlog to the worker's disk and purges it. A failure shows in the status and is retried. */
import { Backoff, type CodedError, isCodedError, TaskGroup, timeLimit, type World } from "@skein/base";
import { comparePositions, copyBinlog, formatPosition, type MysqlEndpoint, openConnection, type Position } from "@skein/mysql";
import type { SourceConfig } from "../config/source-config.ts";
import type { SubtaskConfig } from "../config/subtask-config.ts";
import { dmErrors } from "../errors.ts";
import type { RelayStatusMessage } from "../wire/messages.ts";
import { streamIds } from "../worker/core/stream-id.ts";
import { processError } from "../worker/status.ts";
import { filesToPurge, type PurgeRule } from "./core/purge.ts";
import { RelayFolder } from "./relay-folder.ts";
import type { Segment } from "./segment.ts";
import { configuredStart, continues, endOfLog, readSourceLog } from "./source-log.ts";
import { readTaskNeeds } from "./task-needs.ts";

export interface RelayOptions {
  readonly world: World;
  readonly source: SourceConfig;
  readonly endpoint: MysqlEndpoint;
  readonly path: string;
  readonly tasks: (signal: AbortSignal) => Promise<readonly SubtaskConfig[]>;
}

const statusMsMax = 1000;
const timerMsMax = 2 ** 31 - 1;

export class Relay implements AsyncDisposable {
  readonly counts = { writtenBytes: 0, failures: 0 };
  readonly #options: RelayOptions;
  readonly #group = new TaskGroup();
  /** Outside the range of the tasks' ids. */
  readonly #serverId: number;
  #folder: RelayFolder | null = null;
  #pulling: TaskGroup | null = null;
  #failure: CodedError | null = null;
  #isPurging = false;

  private constructor(options: RelayOptions) {
    this.#options = options;
    this.#serverId = streamIds.first + streamIds.count + Math.floor(options.world.random.float() * 2 ** 30);
  }

  /** Starts paused, with the files of earlier runs ready to be read. */
  static async open(options: RelayOptions): Promise<Relay> {
    const relay = new Relay(options);
    await relay.#openFolder().catch((error: unknown) => relay.#fail(error));
    if (options.source.purge.interval > 0) relay.#group.spawn((signal) => relay.#purgeRegularly(signal));
    return relay;
  }

  /** Null once the relay is closed. */
  get segment(): Segment | null {
    return this.#group.signal.aborted ? null : (this.#folder?.latest ?? null);
  }

  /** Whether a reader at the segment's end should wait there. It does during a pause, which is meant to spare the source. */
  willExtend(segment: Segment): boolean {
    return this.segment === segment && this.#failure === null;
  }

  async setPaused(isPaused: boolean): Promise<void> {
    if (isPaused) {
      await this.#pulling?.[Symbol.asyncDispose]();
      this.#pulling = null;
    } else if (this.#pulling === null) {
      this.#pulling = new TaskGroup();
      this.#pulling.spawn((signal) => this.#pull(signal));
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#group[Symbol.asyncDispose]();
    await this.setPaused(true);
    this.#folder?.latest?.wakeReaders();
  }

  async status(): Promise<RelayStatusMessage> {
    const master = await this.sourceEnd();
    const end = this.segment?.end;
    const isCanceled = this.#pulling === null;
    const errors = this.#failure === null ? [] : [processError(this.#failure)];
    const isRunning = !isCanceled && errors.length === 0;
    return {
      masterBinlog: master === null ? "" : formatPosition(master),
      masterBinlogGtid: master?.gtidSet?.toString() ?? "",
      relaySubDir: this.segment?.name ?? "",
      relayBinlog: end === undefined ? "" : formatPosition(end),
      relayBinlogGtid: end?.gtidSet?.toString() ?? "",
      relayCatchUpMaster: errors.length === 0 && master !== null && end !== undefined && comparePositions(end, master) >= 0,
      stage: isRunning ? "Running" : "Paused",
      result: isRunning ? null : { isCanceled, errors },
    };
  }

  /** Null if the source does not answer promptly. */
  async sourceEnd(): Promise<Position | null> {
    const { world, endpoint } = this.#options;
    using limit = timeLimit(world.clock, statusMsMax);
    try {
      await using connection = await openConnection(world, endpoint, { mode: "text", signal: limit.signal });
      return await endOfLog(connection, limit.signal);
    } catch {
      return null; // the pulling side reports what is wrong with the source
    }
  }

  /** Returns a note if files were kept for a task. */
  async purge(rule: PurgeRule): Promise<string> {
    if (this.#isPurging) throw dmErrors.relayPurging([]);
    const [folder, segment] = [this.#folder, this.segment];
    if (folder === null || segment === null) return "";
    this.#isPurging = true;
    try {
      const files = await folder.files();
      if (segment !== this.segment) throw dmErrors.relayPurgeForbidden(["the relay is changing its subfolder"]);
      const written = segment.end.file;
      const asked = filesToPurge(files, rule, segment.name, [written]);
      if (asked.length === 0) return "";
      const needs = await this.#needs(this.#group.signal);
      if (needs.doubts.length > 0) throw dmErrors.relayPurgeForbidden([needs.doubts.join("; ")]);
      const unused = filesToPurge(files, rule, segment.name, [written, ...needs.files]);
      await folder.remove(unused);
      const kept = asked[unused.length];
      return kept === undefined ? "" : `${kept.name} and later files are kept, because a task still needs them`;
    } finally {
      this.#isPurging = false;
    }
  }

  async #purgeRegularly(signal: AbortSignal): Promise<void> {
    const { world, source, path } = this.#options;
    const { interval, expires, remainSpace } = source.purge;
    for (;;) {
      await world.clock.sleep(Math.min(interval * 1000, timerMsMax), signal);
      try {
        const missingBytes = remainSpace * 2 ** 30 - (await world.disk.freeSpace(path)).availableBytes;
        await this.purge({ kind: "limits", missingBytes, modifiedBeforeMs: expires > 0 ? world.clock.nowMs() - expires * 3_600_000 : 0 });
      } catch (error) {
        signal.throwIfAborted();
        world.log.warn("cannot purge the relay log; retrying at the next interval", { source: source.sourceId, error });
      }
    }
  }

  async #needs(signal: AbortSignal) {
    return readTaskNeeds(this.#options.world, await this.#options.tasks(signal), signal);
  }

  async #openFolder(): Promise<RelayFolder> {
    const { world, path, source } = this.#options;
    try {
      this.#folder ??= await RelayFolder.open(world, path, source.sourceId, source.flavor || "mysql");
      return this.#folder;
    } catch (error) {
      throw dmErrors.relayFolder([path], error);
    }
  }

  async #pull(signal: AbortSignal): Promise<void> {
    const { world, endpoint } = this.#options;
    const backoff = new Backoff({ minMs: 200, maxMs: 5000 }, () => world.random.float());
    for (;;) {
      try {
        const segment = await this.#segmentToExtend(signal);
        const pieces = copyBinlog(world, endpoint, { serverId: this.#serverId, start: segment.end, owner: segment.owner, signal });
        await segment.append(pieces, (sizeBytes) => {
          this.counts.writtenBytes += sizeBytes;
          this.#failure = null;
          if (sizeBytes > 0) backoff.reset();
        });
      } catch (error) {
        signal.throwIfAborted();
        this.#fail(error);
      }
      await world.clock.sleep(backoff.next(), signal);
    }
  }

  async #segmentToExtend(signal: AbortSignal): Promise<Segment> {
    const { world, endpoint, source } = this.#options;
    const folder = await this.#openFolder();
    const log = await readSourceLog(world, endpoint, signal);
    const { latest } = folder;
    if (latest !== null && (await continues(world, log, latest, latest.end, signal))) return latest;
    const { files: needed } = await this.#needs(signal);
    const names = log.files.map(({ file }) => file);
    const first =
      names.find((name) => needed.includes(name)) ?? (latest === null ? await configuredStart(world, log, source, signal) : null);
    const segment = await folder.addSegment(log.server, first ?? names.at(-1) ?? "");
    world.log.info("the relay log starts a subfolder", { path: segment.path, file: segment.end.file });
    return segment;
  }

  #fail(error: unknown): void {
    const { world, source, path } = this.#options;
    const failure = isCodedError(error) ? error : dmErrors.relayPull([path], error);
    if (failure.message !== this.#failure?.message)
      world.log.error("the relay failed; retrying", { source: source.sourceId, error: failure });
    this.#failure = failure;
    this.counts.failures++;
    this.segment?.wakeReaders();
  }
}
