/**
 * A standby master deletes the key of a leader that is dead, frozen or cut off, without waiting for its lease. A mistake is harmless:
 * a leader writes only while its key exists, and campaigns again. A standby that is itself cut off cannot delete anything.
 */
import { type Logger, TaskGroup, type TlsFiles, unlessAborted, type World } from "@skein/base";
import { type KeyValue, type Metastore, observeElection, textOf } from "@skein/metastore";
import { type LeaderValue, prefixes } from "../wire/keys.ts";
import { probe } from "./probe.ts";

interface UnseatOptions {
  readonly world: World;
  readonly store: Metastore;
  readonly ownAddr: string;
  readonly log: Logger;
  readonly tls?: TlsFiles;
}

const probePauseMs = 250;
const probeTimeoutMs = 1500;
const missedCountMax = 2;

/** Until the signal aborts. */
export async function unseatLostLeaders(options: UnseatOptions, signal: AbortSignal): Promise<never> {
  const { world, store, log } = options;
  for (;;) {
    let watching = new TaskGroup(signal);
    try {
      const leaders = observeElection(store, prefixes.leader, signal);
      for (let next = await unlessAborted(leaders.next(), signal); next.done !== true; next = await unlessAborted(leaders.next(), signal)) {
        await watching[Symbol.asyncDispose]();
        watching = new TaskGroup(signal);
        const leader = next.value;
        if (leader !== null) watching.spawn((own) => watchLeader(options, leader, own));
      }
    } catch (error) {
      signal.throwIfAborted();
      log.debug("cannot monitor the leader", { error }); // the store may be choosing a leader of its own
    } finally {
      await watching[Symbol.asyncDispose]();
    }
    await world.clock.sleep(probePauseMs, signal);
  }
}

async function watchLeader(options: UnseatOptions, leader: KeyValue, signal: AbortSignal): Promise<void> {
  const { world, ownAddr, tls } = options;
  const { addr } = JSON.parse(textOf(leader)) as LeaderValue;
  if (addr === ownAddr) return;
  // Silence counts only after an answer, or masters that can never reach each other would depose each other forever.
  let hasAnswered = false;
  for (let missedCount = 0; ;) {
    const answer = await unlessAborted(probe(world, addr, { timeoutMs: probeTimeoutMs, ...(tls === undefined ? {} : { tls }) }), signal);
    hasAnswered ||= answer === "alive";
    missedCount = answer === "refused" || (answer === "silent" && hasAnswered) ? missedCount + 1 : 0;
    // If etcd's leader died too, a request that was forwarded to it fails only after 7 s. A later one reaches its successor.
    if (missedCount >= missedCountMax) await Promise.race([depose(options, leader, addr), world.clock.sleep(probePauseMs, signal)]);
    await world.clock.sleep(probePauseMs, signal);
  }
}

async function depose({ store, log }: UnseatOptions, { key, createRevision }: KeyValue, addr: string): Promise<void> {
  try {
    const { succeeded } = await store.txn({
      compare: [{ key, target: "createRevision", is: "=", value: createRevision }],
      success: [{ op: "delete", select: { key } }],
    });
    if (succeeded) log.warn("the leader does not answer, so it is deposed before its lease expires", { addr });
  } catch (error) {
    log.debug("cannot depose the leader; retrying", { error });
  }
}
