/** Scan programs run in a worker thread that reads LevelDB itself, so that no query can hold up the loop that drives Raft. */
import { Worker } from "node:worker_threads";
import { TaskGroup, type World } from "@skein/base";
import type { FromThread, ScanJob, ScanOutcome, ToThread } from "./scan-job.ts";

export interface ScanThreadOptions {
  /** A module that calls `serveScanJobs` when it is loaded in a worker thread. */
  readonly entry: URL;
  readonly engineFolder: string;
}

const jobsMax = 16;
const jobMsMax = 10_000;
const closeMsMax = 2000;

/** The thread starts with the first job, and again after it has failed. */
export class ScanThread implements AsyncDisposable {
  readonly #world: World;
  readonly #options: ScanThreadOptions;
  /** Includes jobs that timed out but still occupy the thread. */
  readonly #jobs = new Map<number, (outcome: ScanOutcome) => void>();
  #worker: Worker | null = null;
  #lastId = 0;
  #isClosed = false;

  constructor(world: World, options: ScanThreadOptions) {
    this.#world = world;
    this.#options = options;
  }

  readonly run = async (job: ScanJob): Promise<ScanOutcome> => {
    if (this.#isClosed || this.#jobs.size >= jobsMax) return { declined: "the scan thread is busy" };
    const id = ++this.#lastId;
    const { promise, resolve } = Promise.withResolvers<ScanOutcome>();
    this.#worker ??= this.#start();
    this.#worker.postMessage({ id, job } satisfies ToThread, []);
    this.#jobs.set(id, resolve);
    const timer = this.#world.clock.timer(jobMsMax, () => resolve({ declined: "the scan thread took too long" }));
    return promise.finally(() => timer.cancel());
  };

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isClosed = true;
    const worker = this.#worker;
    if (worker === null) return;
    worker.postMessage("close" satisfies ToThread, []);
    await using waiting = new TaskGroup();
    await Promise.race([new Promise((resolve) => worker.once("exit", resolve)), this.#world.clock.sleep(closeMsMax, waiting.signal)]);
  }

  #start(): Worker {
    return new Worker(this.#options.entry, { workerData: this.#options.engineFolder })
      .on("message", ({ id, outcome }: FromThread) => {
        this.#jobs.get(id)?.(outcome);
        this.#jobs.delete(id);
      })
      .on("error", (error) => this.#world.log.error("the scan thread failed; SQL servers read the rows instead", { error }))
      .on("exit", () => {
        this.#worker = null;
        for (const resolve of this.#jobs.values()) resolve({ declined: "the scan thread ended" });
        this.#jobs.clear();
      });
  }
}
