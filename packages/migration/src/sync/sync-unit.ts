/** Incremental replication of one source, as the worker sees it: it runs, stops at transaction ends, reports, and takes commands. */

import type { Position } from "@skein/mysql";
import { selectionOf } from "../filter/core/table-selection.ts";
import { openTarget } from "../target/target.ts";
import type { Unit, UnitStatus } from "../unit.ts";
import { instruct, type OperatorCommand, restoredOperators, withPlace } from "./error-commands.ts";
import { Guards } from "./guards/guards.ts";
import { LogOrder } from "./log/core/log-order.ts";
import { warnOfMissingBinlog } from "./log/missing-binlog.ts";
import { tableMarksOf } from "./log/start-point.ts";
import { Progress } from "./progress.ts";
import { replicate } from "./run/replicate.ts";
import { targetConfig } from "./run/run-settings.ts";
import { appliedOf, type SyncUnitOptions, type UnitParts } from "./run/unit-parts.ts";
import { SourceLink } from "./source-link.ts";
import { runSchemaCommand, type SchemaCommand } from "./tables/schema-commands.ts";

export interface SyncUnit extends Unit {
  /** Both are null until replication has started. */
  readonly applied: Position | null;
  readonly flushed: Position | null;
  /** Tables are beyond the stream's `position` if they were copied later, or if it has gone back for a shard. */
  furthest(position: Position): Position;
  /** Afterwards, the status says `synced` only if all that the source had committed at this call is applied. */
  confirmSynced(): Promise<void>;
  /** Once it has ended for good, brings the status up to date, except for the tables that the source `hasChanged` since. */
  compareDefinitions(hasChanged: (schema: string, table: string) => boolean, signal: AbortSignal): Promise<void>;
  /** Runs `binlog skip | replace | inject | revert | list` and returns the text to display. Works after the unit has stopped. */
  handleError(command: OperatorCommand): Promise<string>;
  /** Runs `binlog-schema` and returns the text to display. Works after the unit has stopped. */
  operateSchema(command: SchemaCommand): Promise<string>;
}

export function createSyncUnit(options: SyncUnitOptions): SyncUnit {
  return new Syncer(options);
}

class Syncer implements SyncUnit {
  readonly kind = "Sync";
  readonly #unit: UnitParts;
  readonly #kill = new AbortController();
  #isStopAsked = false;
  #hasFailed = false;
  #ended: Promise<void> = Promise.resolve();

  constructor(options: SyncUnitOptions) {
    const { world, config } = options;
    const log = world.log.with({ component: "sync", task: config.name, source: config.sourceId });
    const link = new SourceLink(world, config);
    const order = new LogOrder(config.enableGtid ? "gtid" : "file");
    const flavor = config.flavor === "" ? "mysql" : config.flavor;
    this.#unit = {
      ...options,
      log,
      link,
      order,
      operators: restoredOperators(options),
      progress: new Progress(world, log, link, order),
      guards: new Guards(world, log, config),
      latest: { flavor, epoch: 0, copy: null, target: null, applier: null, statements: null, reader: null, shards: null },
      isStopAsked: () => this.#isStopAsked,
    };
  }

  get epoch(): number {
    return this.#unit.latest.epoch;
  }

  get applied(): Position | null {
    return appliedOf(this.#unit.latest);
  }

  get flushed(): Position | null {
    return this.#unit.latest.applier?.flushed ?? null;
  }

  furthest(position: Position): Position {
    const { order, latest } = this.#unit;
    const applied = latest.shards?.holds.furthest(position) ?? position;
    return tableMarksOf(latest.copy).reduce((furthest, { high }) => (order.reaches(furthest, high) ? furthest : high), applied);
  }

  async run(outer: AbortSignal): Promise<void> {
    const unit = this.#unit;
    const { config, latest } = unit;
    const done = Promise.withResolvers<void>();
    this.#ended = done.promise;
    const signal = AbortSignal.any([outer, unit.signal, this.#kill.signal]);
    try {
      let { start } = unit;
      while (await replicate(unit, start, signal)) {
        await latest.target?.[Symbol.asyncDispose]();
        start = { ...start, startTime: "", safeModeDurationMs: null };
      }
    } catch (error) {
      // Cut short by `stop` after its grace: nothing is lost, the checkpoint is where it was.
      if (this.#kill.signal.aborted && !outer.aborted) return;
      outer.throwIfAborted();
      unit.signal.throwIfAborted();
      const statement = latest.statements?.current ?? null;
      const position = statement?.start ?? latest.applier?.applied ?? null;
      unit.operators.noteError(position === null ? null : { position, isDdl: statement !== null });
      this.#hasFailed = true;
      await warnOfMissingBinlog(unit, targetConfig(config, 1), error, signal);
      throw withPlace(error, statement, config);
    } finally {
      unit.progress.end();
      await this.#close();
      done.resolve();
    }
  }

  async stop(graceMs: number): Promise<void> {
    const { world, latest } = this.#unit;
    this.#isStopAsked = true;
    latest.reader?.stop();
    const timer = world.clock.timer(graceMs, () => this.#kill.abort(new DOMException("the grace period has expired", "AbortError")));
    await this.#ended;
    timer.cancel();
  }

  async confirmSynced(): Promise<void> {
    const { progress, guards } = this.#unit;
    await progress.confirmSynced();
    if (progress.status().synced) await guards.confirm();
  }

  compareDefinitions(hasChanged: (schema: string, table: string) => boolean, signal: AbortSignal): Promise<void> {
    return this.#unit.guards.definitions.finish(hasChanged, signal);
  }

  status(): UnitStatus {
    const { progress, guards, latest } = this.#unit;
    const sync = { ...progress.status(), ...guards.status() };
    return { kind: "Sync", sync: latest.shards?.amend(sync, latest.applier?.applied ?? null) ?? sync };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#kill.abort(new DOMException("the unit is closed", "AbortError"));
    await this.#ended;
    await this.#close();
  }

  async handleError(command: OperatorCommand): Promise<string> {
    const { operators, latest } = this.#unit;
    if (latest.applier !== null && !this.#hasFailed) operators.noteApplied(latest.applier.applied);
    return await instruct(this.#unit, command, latest.flavor);
  }

  async operateSchema(command: SchemaCommand): Promise<string> {
    const { world, config, worker, latest, selection = selectionOf(config) } = this.#unit;
    const signal = AbortSignal.timeout(30_000);
    await using target = await openTarget(world, targetConfig(config, 1), { role: "binlog-schema", worker, signal });
    return await runSchemaCommand({ world, config, flavor: latest.flavor, target, router: selection.router }, command, signal);
  }

  async #close(): Promise<void> {
    const { link, latest } = this.#unit;
    link.close();
    await latest.target?.[Symbol.asyncDispose]();
    latest.target = null;
  }
}
