/**
 * An `incremental` task without a start position begins where its source was when the command returned. The worker comes too late to
 * tell: the application may write at once, and the target may refuse the first checkpoint for hours.
 */
import { currentPosition, logOwner } from "@skein/mysql";
import type { Origin, SubtaskConfig } from "../config/subtask-config.ts";
import { connect } from "../live/servers.ts";
import { hasStartPosition } from "../sync/log/start-point.ts";
import { keys } from "../wire/keys.ts";
import type { ServiceContext } from "./service-context.ts";

/** Call before the subtasks may run. */
export async function recordOrigins(
  { world, store }: ServiceContext,
  subtasks: readonly SubtaskConfig[],
  signal: AbortSignal,
): Promise<void> {
  for (const config of subtasks) {
    if (config.mode !== "incremental" || hasStartPosition(config)) continue;
    await using source = await connect(world, config.from, signal);
    const { file, offset, gtidSet } = await currentPosition(source, signal);
    const origin: Origin = { file, offset, gtids: gtidSet?.toString() ?? null, server: await logOwner(source, signal) };
    await store.put(keys.origin(config.sourceId, config.name), JSON.stringify(origin));
  }
}
