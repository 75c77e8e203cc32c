/** What a member must know to promote its centre when it cannot read the metadata. The leader adds it to `DR_STATE`. */

import type { StoreView } from "../../core/model.ts";
import { dated } from "../../replication/core/measurement.ts";
import type { DrStateFile } from "../../replication/core/reports.ts";
import { labelValue } from "../../rules/core/store-labels.ts";
import type { StoreAddress } from "./plan.ts";
import type { Evidence } from "./record.ts";

export interface RosterMember {
  readonly name: string;
  readonly client_urls: readonly string[];
  readonly peer_urls: readonly string[];
}

export interface RosterFile extends DrStateFile {
  readonly members: readonly RosterMember[];
  readonly stores: readonly StoreAddress[];
  /** The physical part of the leader's timestamps, which may be ahead of every clock. */
  readonly timestamp_ms: number;
}

/** The lost members may have issued ids that the survivor never saw. */
export const idMargin = 100_000_000n;
/** Covers the delivery of the file, and clock differences between the lost members. */
const timestampMarginMs = 10_000;

export function withRoster(stateText: string, members: readonly RosterMember[], stores: readonly StoreView[], timestampMs: number): string {
  const state = JSON.parse(stateText) as DrStateFile;
  return JSON.stringify({
    ...state,
    members: members.map(({ name, client_urls, peer_urls }) => ({ name, client_urls, peer_urls })),
    stores: addressesOf(stores, state.label_key),
    timestamp_ms: timestampMs,
  } satisfies RosterFile);
}

export function addressesOf(stores: readonly StoreView[], labelKey: string): StoreAddress[] {
  return stores
    .filter(({ meta }) => meta.state !== "tombstone")
    .map((store) => ({ id: store.meta.id, address: store.meta.address, centre: labelValue(store, labelKey) }));
}

export function evidenceOf(file: RosterFile, nowMs: number): Evidence {
  const cutOff = { lastContact: file.last_contact, syncUntil: file.sync_until ?? null };
  const total = file.recovery_point;
  const lag = total.entries === 0 ? null : dated({ drStores: file.dr_stores, total, regions: [] }, file.last_contact);
  return { primary: file.primary, state: file.state, since: file.since, isConsistent: file.acid_consistent, lag, cutOff, takenAtMs: nowMs };
}

/** Above every timestamp of the lost leader, even if its clock was ahead and it ran until now. The last two times are local. */
export function timestampFloorMs(leaderTimestampMs: number, receivedMs: number, nowMs: number): number {
  return Math.ceil(Math.max(nowMs, leaderTimestampMs + Math.max(0, nowMs - receivedMs)) + timestampMarginMs);
}
