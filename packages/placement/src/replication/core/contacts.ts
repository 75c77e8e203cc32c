/** When each store last reported, and what. Times are of the monotonic clock. */

import type { dr } from "@skein/kvproto";
import type { StoreId, StoreView } from "../../core/model.ts";
import type { DynamicConfig, ReplicationModeConfig } from "../../server/config/core/items.ts";
import { centreOf, type StoreFacts } from "./facts.ts";

interface Contact {
  atMs: number;
  /** False until it has reported to this leader. */
  isHeard: boolean;
  stateId: number;
  stalledMs: number;
  lag: dr.StoreLag | null;
}

/** A shorter timeout would mistake the gap between two reports for a failure. */
const storeTimeoutMsMin = 2000;
const silentAfterMsMax = 3000;

export function storeTimeoutMs(config: ReplicationModeConfig): number {
  return Math.max(storeTimeoutMsMin, config.drAutoSync.waitStoreTimeoutMs);
}

export class Contacts {
  readonly #contacts = new Map<StoreId, Contact>();

  /** Resumes the timeout that an earlier leader started. */
  resume(id: StoreId, lastHeardMs: number): void {
    this.#contact(id, lastHeardMs);
  }

  heard(id: StoreId, nowMs: number, report?: dr.Report): void {
    const contact = this.#contact(id, nowMs);
    contact.atMs = nowMs;
    contact.isHeard = true;
    contact.stateId = report?.state_id ?? contact.stateId;
    contact.stalledMs = report?.stalled_ms ?? contact.stalledMs;
    contact.lag = report?.lag ?? contact.lag;
  }

  lagOf(id: StoreId): dr.StoreLag | null {
    return this.#contacts.get(id)?.lag ?? null;
  }

  factsOf(store: StoreView, config: DynamicConfig, nowMs: number): StoreFacts {
    const { atMs, isHeard, stateId, stalledMs } = this.#contact(store.meta.id, nowMs);
    const silentMs = nowMs - atMs;
    const timeoutMs = storeTimeoutMs(config.replicationMode);
    const isDown = silentMs >= timeoutMs;
    const isUp = isHeard && silentMs < Math.min(silentAfterMsMax, timeoutMs / 2);
    return {
      id: store.meta.id,
      centre: centreOf(store, config.replicationMode.drAutoSync),
      health: isDown ? "down" : isUp ? "up" : "silent",
      silentMs,
      isWrittenOff: isDown && (store.meta.state === "offline" || silentMs >= config.schedule.maxStoreDownTimeMs),
      hasReplicas: store.regionCount > 0,
      stateId,
      stalledMs: isUp ? stalledMs : 0,
      isStalled: isUp && stalledMs >= timeoutMs,
    };
  }

  #contact(id: StoreId, atMs: number): Contact {
    const contact = this.#contacts.get(id) ?? { atMs, isHeard: false, stateId: 0, stalledMs: 0, lag: null };
    this.#contacts.set(id, contact);
    return contact;
  }
}
