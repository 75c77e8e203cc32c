/** What the simulations of migration share. */
import { simulatedPort } from "@skein/mysql/testing";
import { repeatCommand, seeds } from "@skein/sim";
import { expect } from "vitest";
import type { SubtaskConfig } from "../config/subtask-config.ts";
import { testSubtask } from "./subtask.ts";

/** From the host `source` to the host `target`. */
export function simulatedSubtask(family: "mysql" | "mariadb", change: Partial<SubtaskConfig> = {}): SubtaskConfig {
  const login = { port: simulatedPort, user: "root", password: "", family };
  return testSubtask({ ...login, host: "source" }, { ...login, host: "target" }, change);
}

export interface SeedsOptions<Case extends string> {
  readonly fixed: number;
  readonly fresh: number;
  /** For the command that repeats a failed run. */
  readonly file: string;
  /** How often all runs together must meet each case. Runs that never get there would pass and prove nothing. */
  readonly countsMin: Readonly<Record<Case, number>>;
}

export async function runSeeds<Case extends string>(
  options: SeedsOptions<Case>,
  run: (seed: number) => Promise<Readonly<Record<NoInfer<Case>, number>>>,
): Promise<void> {
  const totals = new Map<string, number>();
  for (const seed of seeds(options)) {
    const counts = await run(seed).catch((error: unknown) => {
      throw new Error(`seed ${seed}: ${repeatCommand(seed, options.file)}`, { cause: error });
    });
    for (const [name, count] of Object.entries<number>(counts)) totals.set(name, (totals.get(name) ?? 0) + count);
  }
  if (process.env["SKEIN_SEED"] !== undefined) return;
  for (const [name, countMin] of Object.entries<number>(options.countsMin)) expect(totals.get(name), name).toBeGreaterThanOrEqual(countMin);
}
