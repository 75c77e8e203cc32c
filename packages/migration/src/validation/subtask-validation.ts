/** Keeps one subtask's validator in its expected stage, and reports on it. */
import { Backoff, type CodedError, TaskGroup, unlessAborted, type World } from "@skein/base";
import { formatPosition, type Position, parsePosition, quoteTable } from "@skein/mysql";
import { positionOf } from "../compare/change-log.ts";
import { nameOf } from "../compare/core/compared-table.ts";
import { keptRowsOf } from "../compare/core/kept-rows.ts";
import type { SubtaskConfig } from "../config/subtask-config.ts";
import { asCodedError, dmErrors } from "../errors.ts";
import { withNextStep } from "../next-step.ts";
import type { SyncStatus } from "../unit.ts";
import { stageNumbers } from "../wire/messages.ts";
import { processError } from "../worker/status.ts";
import type { Subtask } from "../worker/subtask.ts";
import type { Counts } from "./checkpoint.ts";
import { totalOf } from "./error-rows.ts";
import type { ValidatorStage } from "./stage.ts";
import { Validator } from "./validator.ts";

export interface ValidationHost {
  readonly world: World;
  readonly worker: string;
  readonly hasOtherSources: (task: string) => Promise<boolean>;
}

const pollMs = 100;

export class SubtaskValidation implements AsyncDisposable {
  readonly validator = new Validator();
  readonly subtask: Subtask;
  readonly #host: ValidationHost;
  #config: SubtaskConfig;
  #mode: "fast" | "full" = "full";
  #command = "";
  #running: TaskGroup | null = null;
  #error: CodedError | null = null;

  constructor(host: ValidationHost, subtask: Subtask, config: SubtaskConfig) {
    this.#host = host;
    this.subtask = subtask;
    this.#config = config;
  }

  get config(): SubtaskConfig {
    return this.#config;
  }

  /** Starts again after each new command (`revision`), and when the subtask has a new configuration. */
  async follow(stage: ValidatorStage, revision: number, config: SubtaskConfig): Promise<void> {
    const shouldRun = stage.expect === stageNumbers.Running && !["Stopped", "Finished"].includes(this.subtask.state.stage);
    const command = `${revision} ${shouldRun}`;
    if (command === this.#command && config === this.#config) return;
    if (this.#running !== null) await this[Symbol.asyncDispose]();
    this.#command = command;
    this.#config = config;
    this.#mode = stage.mode ?? (config.validator.mode === "fast" ? "fast" : "full");
    if (!shouldRun) return;
    this.#error = null;
    this.#running = new TaskGroup();
    this.#running.spawn((signal) => this.#keepRunning(stage, signal));
  }

  status() {
    const { live, processed, pending, errorCounts, cutover } = this.validator;
    const mark = live?.marks[0];
    const shown = (counts: Counts) => `insert/update/delete: ${counts.insert}/${counts.update}/${counts.delete}`;
    return {
      task: this.#config.name,
      source: this.#config.sourceId,
      mode: this.#mode,
      stage: this.#running !== null && this.#error === null ? "Running" : "Stopped",
      validatorBinlog: mark === undefined ? "" : formatPosition(positionOf(mark)),
      validatorBinlogGtid: mark?.gtids ?? "",
      result: this.#error === null ? null : { isCanceled: false, errors: [processError(this.#error)] },
      processedRowsStatus: shown(processed),
      pendingRowsStatus: shown(pending),
      errorRowsStatus: `new/ignored/resolved: ${errorCounts.join("/")}`,
      cutoverBinlogPos: cutover.position,
      cutoverBinlogGtid: cutover.gtids,
    } as const;
  }

  /** One for each table with errors that are neither ignored nor resolved. Rows that the task is meant to keep do not count. */
  findings(): CodedError[] {
    const kept = keptRowsOf([this.config], [], []);
    const open = this.validator.errors.filter(
      ({ table, status, isExtra }) => status === "NewErr" && !(isExtra && kept({ sources: [table], target: table }) !== null),
    );
    const workaround = "Please run `validation repair`, or `validation ignore-error` if they are meant to differ.";
    return [...Map.groupBy(open, ({ table }) => quoteTable(table.schema, table.name))].map(([name, counts]) =>
      dmErrors.comparedRowsDiffer([name, totalOf(counts), "those that `validation show-error` lists"]).with({ workaround }),
    );
  }

  tableStatuses() {
    return [...(this.validator.live?.tables.values() ?? [])].flatMap(({ pairing, ledger }) =>
      pairing.sources.map((table) => ({
        source: this.#config.sourceId,
        srcTable: nameOf(table),
        dstTable: pairing.id,
        stage: pairing.table === null ? "Stopped" : "Running",
        message: pairing.reason || (ledger.needsScan ? "all its rows are pending" : ""),
      })),
    );
  }

  replication(): SyncStatus | null {
    const status = this.subtask.unitStatus();
    return status?.kind === "Sync" && status.sync.flushedBinlog !== "" ? status.sync : null;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#running?.[Symbol.asyncDispose]();
    this.#running = null;
  }

  async #keepRunning(stage: ValidatorStage, signal: AbortSignal): Promise<void> {
    const { world, worker, hasOtherSources } = this.#host;
    const config = this.#config;
    const position = await this.#startPosition(stage, signal);
    const run = { world, worker, config, mode: this.#mode, start: stage.startTime ?? position, replication: () => this.replication() };
    const backoff = new Backoff({ minMs: config.checker.backoffMinMs, maxMs: config.checker.backoffMaxMs }, () => world.random.float());
    for (;;) {
      try {
        await this.validator.run({ ...run, sharesTarget: await unlessAborted(hasOtherSources(config.name), signal) }, signal);
      } catch (error) {
        signal.throwIfAborted();
        this.#error = withNextStep(asCodedError(error));
        world.log.error("the validator stopped", { task: config.name, source: config.sourceId, error: this.#error });
        if (dmErrors.validatorTooMuch.is(error) || dmErrors.fenced.is(error)) return;
      }
      await world.clock.sleep(backoff.next(), signal);
      this.#error = null;
    }
  }

  /** Where replication is when a command enables validation, and otherwise where it begins. */
  async #startPosition(stage: ValidatorStage, signal: AbortSignal): Promise<Position> {
    const isLate = stage.mode !== undefined && this.replication() !== null;
    for (;;) {
      const status = this.replication();
      // A start by GTID alone has no file until the first event arrives.
      const known = [isLate ? undefined : status?.firstBinlog, status?.syncerBinlog].find((text) => text?.startsWith("(,") === false);
      if (known !== undefined) return parsePosition(known);
      await this.#host.world.clock.sleep(pollMs, signal);
    }
  }
}
