/** Loads a store's replicas from disk, and finishes what a crash interrupted. */
import { assert, compareBytes } from "@skein/base";
import { touches } from "../../engine/check-files.ts";
import type { KeySpan } from "../../engine/core/level-files.ts";
import { LogBatch } from "../../raftlog/raft-log-store.ts";
import { decodeRegionState, type RegionState, regionStates } from "../core/codec.ts";
import { phaseAtStart } from "../core/phase.ts";
import { membershipOf, type Region } from "../core/region.ts";
import type { Lifecycle } from "../data/lifecycle.ts";
import type { Installer } from "../snapshots/installer.ts";
import type { SnapshotFile, SnapshotFiles } from "../snapshots/snapshot-files.ts";
import type { Peer } from "../state/peer.ts";
import { applyStateIn, initialApplyState, tombstoneWrites } from "../state/records.ts";
import type { Replicas } from "../state/replicas.ts";
import type { Runtime } from "../state/runtime.ts";
import type { SafePoint } from "../state/safe-point.ts";
import type { RollCall } from "../turn/roll-call.ts";
import type { Turn } from "../turn/turn.ts";

interface Uses {
  readonly runtime: Runtime;
  readonly replicas: Replicas;
  readonly safePoint: SafePoint;
  readonly turn: Turn;
  readonly rollCall: RollCall;
  readonly lifecycle: Lifecycle;
  readonly snapshotFiles: SnapshotFiles;
  readonly installer: Installer;
}

export class Startup {
  readonly #uses: Uses;

  constructor(uses: Uses) {
    this.#uses = uses;
  }

  /** `damagedSpans`: keys that the engine has lost. */
  async load(damagedSpans: readonly KeySpan[]): Promise<void> {
    const { runtime, replicas, safePoint, snapshotFiles, installer } = this.#uses;
    const { engine } = runtime;
    safePoint.load();
    const states: RegionState[] = [];
    for await (const block of engine.scan("local", regionStates)) for (const { value } of block) states.push(decodeRegionState(value));
    await this.#giveUpDamaged(states, damagedSpans);
    await this.#dropLeftLogs(states);
    for (const { regionId } of runtime.log.logs()) replicas.loggedAtStart.add(regionId);
    const installs = new Map<Peer, SnapshotFile>();
    for (const state of states) {
      const { kind, region, peerId, snapshot } = state;
      if (kind === "tombstone") continue;
      const applyState = applyStateIn(engine, region.id) ?? initialApplyState;
      const peer = replicas.add({ id: peerId, region, phase: phaseAtStart(state), applyState, isRestarted: true }, { isLoaded: true });
      if (kind !== "applying") continue;
      assert(snapshot !== null, "an applying region names its snapshot");
      installs.set(peer, { ...snapshot, region });
    }
    await this.#clearGaps();
    await snapshotFiles.open([...installs.values()]);
    for (const [peer, file] of installs) installer.start(peer, file, null);
  }

  /** Once the transport runs. */
  findLeaders(): void {
    const { replicas, turn, rollCall } = this.#uses;
    for (const peer of replicas.peers.values()) {
      const { voters } = membershipOf(peer.region);
      if (voters.length === 1 && voters[0] === peer.id && !peer.isInstalling) {
        peer.raft.campaign();
        turn.markDirty(peer);
      } else rollCall.afterRestart(peer);
    }
  }

  /** A replica that damage may have touched could have forgotten a promise (SPEC S6). */
  async #giveUpDamaged(states: RegionState[], spans: readonly KeySpan[]): Promise<void> {
    const { runtime, replicas } = this.#uses;
    const { log, engine } = runtime;
    for (const [at, state] of states.entries()) {
      const { kind, region, peerId } = state;
      if (kind === "tombstone" || !this.#isDamaged(region, spans)) continue;
      replicas.damaged.add(region.id);
      states[at] = { ...state, kind: "tombstone" };
      await engine.write(tombstoneWrites(region, peerId), { sync: true });
      const own = log.log(region.id);
      if (own === undefined) continue;
      const batch = new LogBatch();
      log.destroy(batch, own);
      await log.append(batch);
    }
    if (log.damages.length > 0)
      runtime.world.log.error("the Raft log was damaged; discarding the affected replicas", {
        places: log.damages.map(({ file, offset }) => `${file}:${offset}`).join(", "),
        regions: [...replicas.damaged].join(","),
      });
  }

  #isDamaged({ id, startKey: start, endKey: end }: Region, spans: readonly KeySpan[]): boolean {
    const { log, engine } = this.#uses.runtime;
    if (log.suspects.has(id) || spans.some((span) => touches(span, { start, end }))) return true;
    if (log.damages.length === 0) return false;
    const state = applyStateIn(engine, id);
    const own = log.log(id);
    // The applied index must lie within the log or at its start.
    return state !== null && own !== undefined && (own.lastIndex < state.applied || own.base.index > state.truncated.index);
  }

  /** A crash came between the end of a replica and that of its log: a successor must not take it for its own. */
  async #dropLeftLogs(states: readonly RegionState[]): Promise<void> {
    const { runtime } = this.#uses;
    const batch = new LogBatch();
    for (const { kind, region } of states) {
      const left = kind === "tombstone" ? runtime.log.log(region.id) : undefined;
      // A successor without data has no entries yet; its vote counts.
      if (left !== undefined && (left.base.index > 0 || left.slots.length > 0)) runtime.log.destroy(batch, left);
    }
    await runtime.log.append(batch);
  }

  /** The destruction of a replica may have been cut short, leaving data between the regions. */
  async #clearGaps(): Promise<void> {
    const { replicas, lifecycle } = this.#uses;
    let startKey: Uint8Array = new Uint8Array(0);
    for (const { region } of replicas.ranges) {
      if (compareBytes(startKey, region.startKey) < 0) await lifecycle.clear({ startKey, endKey: region.startKey });
      if (region.endKey.length === 0) return;
      startKey = region.endKey;
    }
    await lifecycle.clear({ startKey, endKey: new Uint8Array(0) });
  }
}
