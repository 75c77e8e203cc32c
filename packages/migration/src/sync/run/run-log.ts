/** The source's binlog during one run: its stream, its reader, and whether it is still the log that the run began with. */

import { formatPosition } from "@skein/mysql";
import { endpointOf } from "../../endpoint.ts";
import { dmErrors } from "../../errors.ts";
import { openRelayedStream } from "../../relay/relayed-stream.ts";
import { LogReader } from "../log/log-reader.ts";
import { LogWatch } from "../log/log-watch.ts";
import { watermarksOf } from "../log/start-point.ts";
import { withSeamsChecked } from "../log/stream-seams.ts";
import { untilSourceMoves } from "../log/watch-address.ts";
import type { Work } from "./follow-stream.ts";
import type { Run } from "./open-run.ts";
import type { Pipeline } from "./pipeline.ts";
import type { Stream, UnitParts } from "./unit-parts.ts";

export class RunLog {
  readonly #unit: UnitParts;
  readonly #run: Run;
  readonly #watch: LogWatch;
  #hasMoved = false;

  constructor(unit: UnitParts, run: Run) {
    const { world, config, copy, link, order, latest } = unit;
    this.#unit = unit;
    this.#run = run;
    this.#watch = new LogWatch({
      world,
      endpoint: endpointOf(config.from),
      source: link,
      order,
      landmark: run.isAnew ? null : ((run.stored.global ?? copy)?.landmark ?? null),
      keep: (landmark) => run.store.keep({ landmark }),
      applied: () => latest.applier?.applied ?? run.start,
      isMigrated: (schema, table) => run.filter.tableAllowed(schema, table),
      owner: run.server,
      defaults: run.defaults,
      onMoved: () => this.#move(),
      warnings: unit.guards.warnings,
    });
  }

  /** Much of a run's state is in files and offsets of its server, so another server needs another run. */
  get hasMoved(): boolean {
    return this.#hasMoved;
  }

  check(signal: AbortSignal): Promise<void> {
    return this.#watch.check(watermarksOf(this.#run.placedCopy), signal);
  }

  watchers({ applier }: Pipeline): Work[] {
    const { world, config, link, order } = this.#unit;
    const endpoint = endpointOf(config.from);
    return [
      async (signal) => {
        await untilSourceMoves({ world, endpoint, source: link, hasApplied: (end) => order.reaches(applier.applied, end) }, signal);
        this.#move();
      },
      (signal) => this.#watch.watch(signal),
    ];
  }

  createReader({ applier, guard, tables, shards, doubts, altered, shadowRows, statements, history, omissions }: Pipeline): LogReader {
    const { world, log, order, operators, progress, guards } = this.#unit;
    const { start, store, structures } = this.#run;
    const watermarks = watermarksOf(this.#run.placedCopy);
    return new LogReader({
      log,
      clock: world.clock,
      open: (signal) => this.#openChecked(signal),
      start,
      order,
      applier,
      guard,
      tables,
      shards,
      definitions: guards.definitions,
      doubts,
      omissions,
      written: altered === null ? undefined : guards.written,
      shadowRows,
      places: structures.places,
      statements,
      operators,
      history,
      progress,
      onSetback: (before, gtid) => {
        const gtids = `${before.gtidSet?.toString()} to ${gtid}`;
        if (shards?.holds.isEmpty === false) throw dmErrors.gtidsOutOfOrder([gtids, "while shards wait for each other"]);
        if (!order.goBack(before, gtid, watermarks)) throw dmErrors.gtidsOutOfOrder([gtids, "during the copy"]);
        store.keep({ setback: order.setback });
      },
    });
  }

  #move(): void {
    this.#unit.log.warn("replication starts again, since the source is another server now, or has another version or defaults");
    this.#hasMoved = true;
    this.#unit.latest.reader?.stop();
  }

  #openChecked(signal: AbortSignal): Stream {
    const { world, config, order, guards, gate = (stream) => stream } = this.#unit;
    const { start, isFormerServer } = this.#run;
    const seams = {
      world,
      endpoint: endpointOf(config.from),
      order,
      start: isFormerServer ? start : null,
      isSameServer: () => !this.#hasMoved,
      warnings: guards.warnings,
    };
    return gate(withSeamsChecked(this.#watch.checked(this.#open(signal), signal), seams, signal), start, signal);
  }

  #open(signal: AbortSignal): Stream {
    const { world, config, relay, log, order, progress } = this.#unit;
    const { start, server } = this.#run;
    return openRelayedStream(world, endpointOf(config.from), {
      owner: server,
      relay,
      onSwitch: (type) => {
        if (type === "remote" && progress.binlogType === "local") this.#watch.noteReconnect();
        progress.binlogType = type;
      },
      serverId: config.serverId,
      start,
      by: order.by === "gtid" && start.gtidSet !== null ? "gtid" : "position",
      signal,
      onReconnect: (error, from) => {
        this.#watch.noteReconnect();
        progress.blocker = {
          what: `the source's binlog connection was lost: ${error.message}`,
          nextStep: "The worker reconnects automatically. If this persists, check that the source is running and reachable.",
        };
        log.warn("reopening the binlog stream", { from: formatPosition(from), error });
      },
    });
  }
}
