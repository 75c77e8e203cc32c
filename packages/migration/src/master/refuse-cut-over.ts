/** An import starts tasks unseen, and in a new cluster only the target remembers a cutover. No ignored precheck may hide it. */
import type { World } from "@skein/base";
import { open } from "../check/source-facts.ts";
import { cutoverRisks } from "../check/target-contents.ts";
import type { SubtaskConfig } from "../config/subtask-config.ts";

/** Throws 36194. */
export async function refuseCutOver(world: World, subtasks: readonly SubtaskConfig[], signal: AbortSignal): Promise<void> {
  for (const subtask of subtasks.filter(({ mode }) => mode !== "dump")) {
    await using target = await open(world, subtask.to, "downstream", signal);
    const [risk] = await cutoverRisks(subtask, target, signal);
    if (risk !== undefined) throw risk;
  }
}
