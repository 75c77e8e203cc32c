/** What only the source can say about an `--until`. */
import type { World } from "@skein/base";
import { currentPosition } from "@skein/mysql";
import type { SubtaskConfig } from "../config/subtask-config.ts";
import { parseUntil, refuseForeignFile } from "./core/until.ts";
import { connect } from "./servers.ts";

/** Throws 38154. */
export async function checkUntil(world: World, config: SubtaskConfig, signal: AbortSignal): Promise<void> {
  const { until: text } = config;
  if (text === undefined) return;
  const until = parseUntil(text, config);
  if (until.by !== "file") return;
  await using source = await connect(world, config.from, signal);
  refuseForeignFile(text, until.position.file, (await currentPosition(source, signal)).file);
}
