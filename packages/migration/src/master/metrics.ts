/** Metrics of a master, and its plain HTTP pages. */
import type { Message } from "@skein/rpc";
import { Counter, Gauge, Registry } from "prom-client";
import { workerStage } from "./core/scheduler.ts";
import type { Leader } from "./leader.ts";

export interface MasterMetrics {
  /** Null for a path that is not one of these pages. */
  answerHttp(path: string, versionText: string): Promise<{ readonly status: number; readonly type: string; readonly body: string } | null>;
}

const stageNumbers = { offline: 0, free: 1, bound: 2, relay: 1.5 } as const;
const plain = "text/plain; charset=utf-8";

interface MasterFacts {
  readonly leader: () => Leader | null;
  readonly leaderStarts: () => number;
  /** The answer of `ShowDDLLocks`. */
  readonly locks: () => Promise<Message>;
}

interface ShownLock {
  readonly task: string;
  readonly unsynced: readonly string[];
  readonly conflict?: { readonly what: string };
}

export function createMasterMetrics(facts: MasterFacts): MasterMetrics {
  const registry = new Registry();
  const registers = [registry];
  const workerState = new Gauge({
    name: "dm_master_worker_state",
    help: "state of a worker: -1 unknown, 0 offline, 1 free, 2 bound (on the leader only)",
    labelNames: ["worker"],
    registers,
  });
  const starts = new Gauge({ name: "dm_master_start_leader_counter", help: "how often this master became leader", registers });
  const labelNames = ["task", "type"];
  const lockCount = new Gauge({ name: "dm_master_ddl_state_number", help: "shard DDL locks (on the leader only)", labelNames, registers });
  const conflictCount = new Counter({ name: "dm_master_shard_ddl_error", help: "conflicts of shard DDL", labelNames, registers });
  let counted: ReadonlySet<string> = new Set();
  const collectLocks = async () => {
    // A leader that has just lost its post has no locks to report.
    const answer: Message = facts.leader() === null ? {} : await facts.locks().catch(() => ({}));
    const locks = (answer["locks"] ?? []) as readonly ShownLock[];
    lockCount.reset();
    for (const { task, unsynced, conflict } of locks) {
      lockCount.inc({ task, type: unsynced.length === 0 ? "Synced" : "Un-synced" });
      conflictCount.inc({ task, type: "Conflict" }, conflict === undefined || counted.has(conflict.what) ? 0 : 1);
    }
    counted = new Set(locks.flatMap(({ conflict }) => conflict?.what ?? []));
  };
  const collect = () => {
    workerState.reset();
    starts.set(facts.leaderStarts());
    const state = facts.leader()?.state;
    if (state === undefined) return;
    for (const worker of state.workers.keys()) workerState.set({ worker }, stageNumbers[workerStage(state, worker)]);
  };
  return {
    answerHttp: async (path, versionText) => {
      switch (path) {
        case "/metrics":
          await collectLocks();
          collect();
          return { status: 200, type: registry.contentType, body: await registry.metrics() };
        case "/status":
          return { status: 200, type: plain, body: versionText };
        case "/health":
          return { status: 200, type: plain, body: '{"health":"true","reason":""}' };
        case "/version":
          return { status: 200, type: "application/json", body: '{"etcdserver":"3.5.0","etcdcluster":"3.5.0"}' };
        default:
          return null;
      }
    },
  };
}
