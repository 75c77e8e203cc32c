/**
 * KILL. Drivers cancel a statement through a second connection, which a load balancer may give to another server. That server stores the
 * order, and waits until the connection's own server has added the outcome: a late KILL QUERY would hit the wrong statement.
 */
import type { World } from "@skein/base";
import { openSharedRecords, type SharedRecords } from "../accounts/shared-records.ts";
import type { Cluster } from "../engine/cluster.ts";
import type { Engine } from "../engine/engine.ts";
import type { Activities } from "./activity.ts";
import { sessionErrors } from "./errors.ts";

export interface Kills extends AsyncDisposable {
  kill(order: KillOrder, signal: AbortSignal): Promise<void>;
}

interface KillOrder {
  readonly id: number;
  readonly queryOnly: boolean;
  /** Whose connection it must be; null for anybody's. */
  readonly user: string | null;
}

type Outcome = "killed" | "unknownConnection" | "notOwner" | "killUnanswered";
type Orders = SharedRecords<KillOrder & { readonly expiresAtMs: number; readonly outcome?: Outcome }>;

const topic = "kill-orders";
const answerMsMax = 10_000;
const answerCheckMs = 10;

export async function openKills(world: World, engine: Engine, sessions: Activities): Promise<Kills> {
  const { cluster } = engine;
  const orders: Orders = await openSharedRecords(world, engine, topic);
  const subscription = cluster.subscribe(topic, () => answer(orders, cluster, sessions));
  return {
    kill: async (order, signal) => {
      const isLocal = sessions.isInRange(order.id) || (await cluster.servers()).length <= 1;
      const outcome = isLocal ? carryOut(order, sessions) : await forward(order, orders, cluster, world, signal);
      if (outcome !== "killed") throw sessionErrors[outcome](String(order.id));
    },
    [Symbol.asyncDispose]: async () => {
      subscription[Symbol.dispose]();
      await orders[Symbol.asyncDispose]();
    },
  };
}

function carryOut({ id, queryOnly, user }: KillOrder, sessions: Activities): Outcome {
  const target = sessions.get(id);
  if (target === undefined) return "unknownConnection";
  if (user !== null && target.login.account.user !== user) return "notOwner";
  target.interrupt(sessionErrors.interrupted());
  if (!queryOnly) target.peer.disconnect();
  return "killed";
}

async function forward(order: KillOrder, orders: Orders, cluster: Cluster, world: World, signal: AbortSignal): Promise<Outcome> {
  const key = Buffer.from(world.random.bytes(8)).toString("hex");
  const nowMs = await cluster.now();
  await orders.update((stored) => {
    for (const [other, { expiresAtMs }] of stored) if (expiresAtMs < nowMs) stored.delete(other);
    stored.set(key, { ...order, expiresAtMs: nowMs + answerMsMax });
  });
  for (let waitedMs = 0; waitedMs < answerMsMax; waitedMs += answerCheckMs) {
    await world.clock.sleep(answerCheckMs, signal);
    const outcome = orders.current().get(key)?.outcome;
    if (outcome !== undefined) return outcome;
  }
  return "killUnanswered";
}

async function answer(orders: Orders, cluster: Cluster, sessions: Activities): Promise<void> {
  await orders.reload();
  for (const [key, order] of orders.current()) {
    if (order.outcome !== undefined || !sessions.isInRange(order.id) || order.expiresAtMs < (await cluster.now())) continue;
    const outcome = carryOut(order, sessions);
    await orders.update((stored) => void stored.set(key, { ...order, outcome }));
  }
}
