import type { Tool } from "../config/tool.ts";
import { type ClusterConfig, groupTypes } from "../dcr/core/cluster-config.ts";
import { allSeqnos } from "../dcr/core/layout.ts";
import { dcrErrors } from "../dcr/errors.ts";
import { Registry } from "../dcr/registry.ts";
import type { FoundDisk } from "../dcr/system-disk.ts";
import { votingErrors } from "../voting/errors.ts";
import { VotingFile } from "../voting/voting-file.ts";

const watchSeconds = 5;

/** Throws if any process writes heartbeats to that voting file. `disk` is the one that the command would change. */
export async function refuseWhileRunning(
  tool: Tool,
  disk: string,
  where: Pick<ClusterConfig, "votingPath" | "diskLoadPath">,
): Promise<void> {
  // A running cluster writes to every disk that it reaches, so those that are left show it too.
  await using voting = await VotingFile.open(tool, where, "any").catch((error: unknown) => {
    // No cluster runs without its voting file.
    if (!votingErrors.noVotingDisk.is(error)) throw error;
    return null;
  });
  if (voting === null) return;
  const owners = await Promise.all(groupTypes.flatMap((type) => allSeqnos.map((seqno) => voting.owner(type, seqno, watchSeconds))));
  const owner = owners.find((each) => each !== undefined);
  if (owner) throw dcrErrors.inUse(disk, `pid ${owner.pid}@${owner.hostName}`);
}

/** Throws if a running cluster uses this DCR, voting or DCRV disk. */
export async function refuseIfInUse(tool: Tool, { path, label, header }: FoundDisk, changedDisk = path): Promise<void> {
  if (header === null) return;
  if (label?.kind !== "DCR") return refuseWhileRunning(tool, changedDisk, { votingPath: path, diskLoadPath: "" });
  await using registry = await Registry.open(tool, [path]);
  try {
    await refuseWhileRunning(tool, changedDisk, (await registry.latestState()).config);
  } catch (error) {
    if (!dcrErrors.notInitialized.is(error)) throw error;
  }
}
