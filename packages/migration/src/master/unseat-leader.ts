/**
 * A standby master deletes a dead leader's key without waiting for its lease. A refused connection counts as dead. A mistake is harmless:
 * a leader writes only while its key exists, and campaigns again. A silent leader keeps its lease, since the network may be at fault.
 */
import { type Logger, type TlsFiles, unlessAborted, type World } from "@skein/base";
import { electionLeader, type KeyValue, type Metastore, textOf } from "@skein/metastore";
import { type LeaderValue, prefixes } from "../wire/keys.ts";
import { probe } from "./probe.ts";

const probePauseMs = 250;
const probeTimeoutMs = 2000;
const refusedCountMax = 2;

/** Until the signal aborts. */
export async function unseatLostLeaders(
  options: { readonly world: World; readonly store: Metastore; readonly ownAddr: string; readonly log: Logger; readonly tls?: TlsFiles },
  signal: AbortSignal,
): Promise<never> {
  const { world, store, ownAddr, log, tls } = options;
  let refusedCount = 0;
  let leader = null as KeyValue | null;
  for (;;) {
    try {
      // Looked up again only when the known leader stops answering.
      if (refusedCount > 0 || leader === null) {
        const present = await unlessAborted(electionLeader(store, prefixes.leader), signal);
        if (present?.key !== leader?.key) refusedCount = 0;
        leader = present;
      }
      const addr = leader === null ? ownAddr : (JSON.parse(textOf(leader)) as LeaderValue).addr;
      if (leader !== null && addr !== ownAddr) {
        const answer = await probe(world, addr, { timeoutMs: probeTimeoutMs, ...(tls === undefined ? {} : { tls }) });
        signal.throwIfAborted();
        refusedCount = answer === "refused" ? refusedCount + 1 : 0;
        if (refusedCount >= refusedCountMax) {
          const { key, createRevision } = leader;
          await unlessAborted(
            store.txn({
              compare: [{ key, target: "createRevision", is: "=", value: createRevision }],
              success: [{ op: "delete", select: { key } }],
            }),
            signal,
          );
          log.warn("the leader's process is gone, so it is deposed before its lease expires", { addr });
          leader = null;
        }
      }
    } catch (error) {
      signal.throwIfAborted();
      log.debug("cannot monitor the leader", { error }); // the store may be choosing a leader of its own
    }
    await world.clock.sleep(probePauseMs, signal);
  }
}
