/** `list-member`, `offline-member`, `operate-leader`, and the registration of workers. */
import { electionLeader, type KeyValue, textOf } from "@skein/metastore";
import type { Message } from "@skein/rpc";
import { dmErrors } from "../../errors.ts";
import { type LeaderValue, prefixes } from "../../wire/keys.ts";
import { type SchedulerState, sourcesOfWorker, workerStage } from "../core/scheduler.ts";
import { listMasters } from "../list-masters.ts";
import { answering, list, text } from "../request.ts";
import type { MasterService, ServiceContext } from "../service-context.ts";

export function memberCommands(
  context: ServiceContext,
): Pick<MasterService, "RegisterWorker" | "OfflineMember" | "OperateLeader" | "ListMember"> {
  return {
    RegisterWorker: answering(async (request) => {
      const leader = await context.leader();
      await leader.apply({ kind: "register", name: text(request, "name"), addr: text(request, "address") });
      return {
        result: true,
        msg: "",
        ...(context.secretKey === null ? {} : { secretKey: Buffer.from(context.secretKey).toString("base64") }),
      };
    }, {}),

    OfflineMember: answering(async (request) => {
      const leader = await context.leader();
      const type = text(request, "type");
      const name = text(request, "name");
      if (type === "worker") await leader.apply({ kind: "removeWorker", worker: name });
      else if (type === "master") {
        const member = (await context.cluster?.members())?.find((each) => each.name === name);
        if (member === undefined || context.cluster === null) throw dmErrors.masterMissing([name]);
        await context.cluster.removeMember(member.id);
      } else throw dmErrors.offlineType([type]);
      return { result: true, msg: "" };
    }, {}),

    OperateLeader: answering(async (request) => {
      const op = text(request, "op");
      if (op !== "EvictLeaderOp" && op !== "CancelEvictLeaderOp") return { result: false, msg: `invalid operate '${op}' on leader` };
      await context.evict(op === "EvictLeaderOp");
      return { result: true, msg: "" };
    }, {}),

    ListMember: answering(
      async (request) => {
        const leader = await context.leader();
        return listMembers(context, leader.state, await electionLeader(context.store, prefixes.leader), request);
      },
      { members: [] },
    ),
  };
}

/** `item` is the leader's key in the election. */
export async function listMembers(
  context: ServiceContext,
  state: SchedulerState,
  item: KeyValue | null,
  request: Message,
): Promise<Message> {
  const names = list(request, "names");
  const isNamed = (name: string) => names.length === 0 || names.includes(name);
  const isAll = request["leader"] !== true && request["master"] !== true && request["worker"] !== true;
  const members: Message[] = [];
  if (isAll || request["leader"] === true) {
    const value = item === null ? { id: "", addr: "" } : (JSON.parse(textOf(item)) as LeaderValue);
    members.push({ leader: isNamed(value.id) ? { msg: "", name: value.id, addr: value.addr } : { msg: "", name: "", addr: "" } });
  }
  if (isAll || request["master"] === true)
    members.push({ master: { msg: "", masters: (await listMasters(context)).filter((each) => isNamed(each.name)) } });
  if (isAll || request["worker"] === true) {
    const listed = [...state.workers.values()]
      .filter((worker) => isNamed(worker.name))
      .map((worker) => ({
        name: worker.name,
        addr: worker.addr,
        stage: workerStage(state, worker.name),
        source: state.relays.get(worker.name) ?? sourcesOfWorker(state, worker.name).join(","),
      }))
      .toSorted((a, b) => (a.name < b.name ? -1 : 1));
    members.push({ worker: { msg: "", workers: listed } });
  }
  return { result: true, msg: "", members };
}
