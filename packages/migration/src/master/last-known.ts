/** Keeps `list-member` and `query-status` answering when the leader hangs or the quorum is lost, from this master's own metadata. */
import { TaskGroup } from "@skein/base";
import { electionLeader, textOf } from "@skein/metastore";
import type { Message } from "@skein/rpc";
import { dmErrors } from "../errors.ts";
import { prefixes } from "../wire/keys.ts";
import { listMembers } from "./commands/members.ts";
import { queryStatus } from "./commands/query-status.ts";
import { type SchedulerState, stateFrom, statePrefixes } from "./core/scheduler.ts";
import { probe } from "./probe.ts";
import { noSignal } from "./request.ts";
import type { MasterCall, MasterService, ServiceContext } from "./service-context.ts";
import { createWorkerQuestions } from "./worker-questions.ts";

/** Longer than the metadata store needs to elect a leader of its own. */
const quorumMsMax = 4000;
const lookPauseMs = 250;
const probeTimeoutMs = 1000;

export function withLastKnown(service: MasterService, context: ServiceContext): MasterService {
  if (context.cluster === null) return service;
  const guarded =
    (usual: MasterCall, lastKnown: (state: SchedulerState, request: Message, signal: AbortSignal) => Promise<Message>): MasterCall =>
    async (request, signal = noSignal) => {
      for (;;) {
        await using round = new TaskGroup(signal);
        const answer = await Promise.race([usual(request, round.signal), trouble(context, round.signal)]);
        if (answer === "new leader") continue;
        if (answer !== "no quorum") return answer;
        const known = await lastKnown(await localState(context), request, signal);
        return known["result"] === true ? { ...known, msg: dmErrors.noQuorum([context.name]).message } : known;
      }
    };
  return {
    ...service,
    ListMember: guarded(service.ListMember, (state, request) => listMembers(context, state, null, request)),
    QueryStatus: guarded(service.QueryStatus, (state, request, signal) => {
      const isDoubted = (worker: string) => state.workers.get(worker)?.isOnline !== true;
      return queryStatus(context, createWorkerQuestions(context), { state, isDoubted }, request, signal);
    }),
  };
}

/** Resolves when waiting for the usual answer has become pointless. */
async function trouble({ world, store }: ServiceContext, signal: AbortSignal): Promise<"no quorum" | "new leader"> {
  const look = () =>
    Promise.race([
      electionLeader(store, prefixes.leader).then((item) => item?.key ?? ""),
      world.clock.sleep(quorumMsMax, signal).then(() => null),
    ]);
  const first = await look();
  let key = first;
  while (key !== null && key === first) {
    await world.clock.sleep(lookPauseMs, signal);
    key = await look();
  }
  return key === null ? "no quorum" : "new leader";
}

async function localState({ world, store, tls }: ServiceContext): Promise<SchedulerState> {
  const ranges = await Promise.all(statePrefixes.map((prefix) => store.range({ prefix }, { mayBeStale: true })));
  const state = stateFrom(
    ranges.flatMap(({ items }) => items.map((item) => ({ key: item.key, text: textOf(item) }))),
    (key, error) => world.log.debug("ignoring an unreadable metadata key", { key, error }),
  );
  const workers = [...state.workers].map(async ([name, facts]) => {
    const answer = await probe(world, facts.addr, { timeoutMs: probeTimeoutMs, ...(tls === undefined ? {} : { tls }) });
    return [name, { ...facts, isOnline: answer === "alive" }] as const;
  });
  return { ...state, workers: new Map(await Promise.all(workers)) };
}
