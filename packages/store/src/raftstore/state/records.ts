/** The records that the engine keeps about each replica. */
import type { EngineReader, EngineWrite } from "../../engine/engine.ts";
import { Encoder } from "../../raftlog/core/encoder.ts";
import {
  type ApplyState,
  applyStateKey,
  decodeApplyState,
  decodeRegionState,
  encodeApplyState,
  encodeRegionState,
  type MergeState,
  type RegionState,
  regionStateKey,
} from "../core/codec.ts";
import type { Region } from "../core/region.ts";

const scratch = new Encoder(1024);

/** A new region's log starts above 0, which distinguishes its founders from a peer that has nothing. */
export const initialApplyState: ApplyState = { applied: 5, appliedTerm: 5, truncated: { index: 5, term: 5 } };

export function regionStateIn(reader: EngineReader, regionId: number): RegionState | null {
  const bytes = reader.get("local", regionStateKey(regionId));
  return bytes === null ? null : decodeRegionState(bytes);
}

export function applyStateIn(reader: EngineReader, regionId: number): ApplyState | null {
  const bytes = reader.get("local", applyStateKey(regionId));
  return bytes === null ? null : decodeApplyState(bytes);
}

export function regionStateWrite(state: RegionState): EngineWrite {
  return { kind: "put", family: "local", key: regionStateKey(state.region.id), value: encodeRegionState(scratch, state) };
}

export function applyStateWrite(regionId: number, state: ApplyState): EngineWrite {
  return { kind: "put", family: "local", key: applyStateKey(regionId), value: encodeApplyState(scratch, state) };
}

/** `merge` records where the region went, for peers that missed it. */
export function tombstoneWrites(region: Region, peerId: number, merge: MergeState | null = null): EngineWrite[] {
  return [
    regionStateWrite({ kind: "tombstone", region, peerId, merge, snapshot: null }),
    { kind: "delete", family: "local", key: applyStateKey(region.id) },
  ];
}
