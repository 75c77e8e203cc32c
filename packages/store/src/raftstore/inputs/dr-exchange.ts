/** Fetches the orders of DR Auto-Sync from the placement driver and puts them into effect, before acknowledging them. */
import { unlessAborted } from "@skein/base";
import type { dr } from "@skein/kvproto";
import type { PdLink } from "../pd-link.ts";
import type { Centres } from "../state/centres.ts";
import type { Replicas } from "../state/replicas.ts";
import type { Runtime } from "../state/runtime.ts";
import type { Turn } from "../turn/turn.ts";
import type { DrChecks } from "./dr-checks.ts";
import type { DrLag } from "./dr-lag.ts";
import type { Inbox } from "./inbox.ts";

interface Uses {
  readonly runtime: Runtime;
  readonly replicas: Replicas;
  readonly centres: Centres;
  readonly pd: PdLink;
  readonly turn: Turn;
  readonly inbox: Inbox;
  readonly drChecks: DrChecks;
  readonly drLag: DrLag;
}

/** Shortest where writes or the recovery wait for the next order. */
const intervalsMs: Readonly<Record<dr.Order["phase"], number>> = {
  majority: 1000,
  catch_up: 200,
  enforce: 100,
  verify: 200,
  sync: 250,
  async_wait: 50,
  async: 250,
  unrecognized: 250,
};
const measureMs = 1000;

export class DrExchange {
  #measureAtMs = 0;
  readonly #uses: Uses;

  constructor(uses: Uses) {
    this.#uses = uses;
  }

  /** Must resolve before the store loads its replicas: none may commit or send anything without knowing the order. */
  async start(): Promise<void> {
    const { runtime, pd } = this.#uses;
    const askedAtMs = runtime.world.clock.monotonicMs();
    this.#follow(await pd.exchangeReplication(this.#report()), askedAtMs);
    runtime.background(this.#run());
  }

  /** One call at a time, so that orders arrive in sequence. */
  async #run(): Promise<void> {
    const { runtime, centres, pd, drChecks } = this.#uses;
    for (let isNew = false; ;) {
      if (!isNew) await runtime.world.clock.sleep(intervalsMs[centres.order.phase], runtime.signal);
      const askedAtMs = runtime.world.clock.monotonicMs();
      // Without an answer the last order stays in force. The store heartbeat logs that the placement driver is unreachable.
      const order = await unlessAborted(
        pd.exchangeReplication(this.#report()).catch(() => null),
        runtime.signal,
      );
      isNew = order !== null && this.#follow(order, askedAtMs);
      drChecks.advance();
    }
  }

  #report(): dr.Report {
    const { runtime, centres, drLag } = this.#uses;
    const nowMs = runtime.world.clock.monotonicMs();
    const isDue = nowMs >= this.#measureAtMs;
    if (isDue) this.#measureAtMs = nowMs + measureMs;
    return {
      store_id: runtime.storeId,
      state_id: centres.order.state_id,
      stalled_ms: drLag.stalledMs(),
      lag: isDue ? drLag.measure() : null,
    };
  }

  /** True when the order has a new id. */
  #follow(order: dr.Order, askedAtMs: number): boolean {
    const { runtime, replicas, centres, turn, inbox, drChecks, drLag } = this.#uses;
    const before = centres.order;
    centres.follow(order, runtime.storeId, askedAtMs);
    if (order.state_id === before.state_id) return false;
    runtime.world.log.info("the replication state changed", {
      phase: order.phase,
      stateId: order.state_id,
      paused: order.paused_stores.join(),
    });
    this.#measureAtMs = 0;
    drChecks.restart();
    drLag.orderChanged(before);
    for (const id of order.paused_stores) if (id !== runtime.storeId && !before.paused_stores.includes(id)) inbox.unreachable(id);
    for (const peer of replicas.awake) {
      peer.raft.commitGroupsChanged();
      turn.markDirty(peer);
    }
    return true;
  }
}
