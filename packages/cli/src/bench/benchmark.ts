/**
 * Each file in `/bench` exports a `benchmark`; the harness prepares it, lets our side and the
 * peers run in turn (ours, peer, ours, peer …: a machine that slows down slows both), and prints medians and ratios.
 */
import type { World } from "@skein/base";

export interface Benchmark {
  /** `copy`: also the name on the command line and of the file in `/bench`. */
  readonly name: string;
  /** One sentence: what is measured, against whom, with what settings. */
  readonly describe: string;
  /** Starts servers and makes data, once. Whatever it opened is closed by disposing the result, also after a failure. */
  prepare(context: BenchContext): Promise<PreparedBenchmark>;
}

export interface PreparedBenchmark extends AsyncDisposable {
  /** Printed above the table: sizes, versions, settings. */
  readonly facts: Readonly<Record<string, string | number>>;
  /** Each case gets a table of its own: `insert-only backlog`, `update-only backlog`. */
  readonly cases: readonly BenchCase[];
}

export interface BenchCase {
  readonly name: string;
  /** Ratios and goals refer to the first one. */
  readonly metrics: readonly Metric[];
  /** In the order in which they run; exactly one is ours. */
  readonly contenders: readonly Contender[];
  /** Goals by peer name, as the factor by which Skein should be better. */
  readonly goals?: Readonly<Record<string, { readonly must: number; readonly aim?: number }>>;
  /** Limits by metric, in its unit or as a multiple of a peer's figure: `{ "rss peak": { must: 400 }, p99: { must: 1.3, times: "etcd" } }` */
  readonly limits?: Readonly<Record<string, { readonly must: number; readonly aim?: number; readonly times?: string }>>;
  /** Overrides the number of runs per contender, for slow cases that vary little. */
  readonly runsMax?: number;
}

export interface Metric {
  readonly name: string;
  /** `rows/s`, `s`, `MiB`, `ms` */
  readonly unit: string;
  readonly better: "higher" | "lower";
}

export interface Contender {
  readonly name: string;
  readonly isOurs: boolean;
  /** The work runs in the benchmark's own process, so the longest turn of its event loop is shown. */
  readonly runsHere?: boolean;
  /** Why it cannot run on this machine (a program that is not installed); it is listed with the reason instead. */
  readonly missing?: string;
  /** One measured run, including an unmeasured reset to a clean state. Returns the values by metric name. */
  run(context: BenchContext): Promise<Readonly<Record<string, number>>>;
}

export interface BenchContext {
  readonly world: World;
  readonly signal: AbortSignal;
  /** Multiplies row counts. 1 is the documented size; `--scale 0.05` gives a quick run. */
  readonly scale: number;
  /** A private folder of this benchmark, removed at its end. */
  readonly folder: string;
  /** Prints a progress line. */
  say(line: string): void;
}

/** From the command line. */
export interface RunOptions {
  readonly runs: number;
  readonly scale: number;
  readonly caseText: string;
}
