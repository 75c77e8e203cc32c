/**
 * Makes `leader_priority` count for etcd's leader too. Otherwise the loss of a member with a low priority, such as the one in the DR
 * centre, can start an election in etcd, during which the placement driver's leader loses its lease. Between equal priorities nothing
 * moves, since a write that meets the handover is lost.
 */
import { isCodedError, type Logger, unlessAborted, type World } from "@skein/base";
import type { EtcdCluster } from "@skein/metastore";
import type { Member, Members } from "./members.ts";

export interface EtcdLeaderOptions {
  readonly world: World;
  readonly log: Logger;
  readonly cluster: EtcdCluster;
  readonly members: Members;
  readonly isHealthy: (member: Member) => Promise<boolean>;
}

const lookMs = 3000;

/** Runs on every member, because only etcd's leader can hand over. Ends with the signal. */
export async function alignEtcdLeader(options: EtcdLeaderOptions, signal: AbortSignal): Promise<never> {
  for (;;) {
    await options.world.clock.sleep(lookMs, signal);
    try {
      await unlessAborted(handOver(options), signal);
    } catch (error) {
      if (signal.aborted || !isCodedError(error)) throw error;
      options.log.debug("etcd's leader is moved later", { error });
    }
  }
}

async function handOver({ log, cluster, members, isHealthy }: EtcdLeaderOptions): Promise<void> {
  const { leader, selfId } = members;
  if (leader === null || leader.member_id === selfId || (await cluster.leaderId()) !== selfId) return;
  const priorities = new Map((await members.list()).map(({ member_id, leader_priority }) => [member_id, leader_priority]));
  if ((priorities.get(leader.member_id) ?? 0) <= (priorities.get(selfId) ?? 0)) return;
  // A dead leader's record outlives it, and a handover to it would block the writes that elect the next one.
  if (!(await isHealthy(leader))) return;
  await cluster.moveLeader(leader.member_id);
  log.info("handed etcd's leadership to the leader", { leader: leader.name });
}
