import type { Tool } from "../config/tool.ts";
import { groupOf } from "../dcr/core/cluster-config.ts";
import { readRegistry } from "../dcr/read-registry.ts";
import { VotingFile } from "../voting/voting-file.ts";
import { databaseErrors } from "./errors.ts";

const watchSeconds = 5;

/** Throws if any dmserver writes heartbeats. */
export async function requireStopped(tool: Tool, dcrPaths: readonly string[]): Promise<void> {
  const { config } = await readRegistry(tool, dcrPaths);
  const { endpoints } = groupOf(config, "DB");
  await using voting = await VotingFile.open(tool, config);
  const owners = await Promise.all(endpoints.map(({ seqno }) => voting.owner("DB", seqno, watchSeconds)));
  const running = endpoints.find((_, index) => owners[index] !== undefined);
  if (running !== undefined) throw databaseErrors.running(running.name);
}
