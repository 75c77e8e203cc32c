import type { MemberHttp } from "./member-http.ts";

export interface DmMaster {
  readonly name: string;
  readonly alive: boolean;
}

export interface DmWorker {
  readonly name: string;
  /** `offline`, `free`, `bound` or `relay` */
  readonly stage: string;
  readonly source: string;
}

export interface DmApi {
  leader(): Promise<string>;
  /** Slow while a master is down, because the leader probes each of them. */
  masters(): Promise<DmMaster[]>;
  workers(): Promise<DmWorker[]>;
  /** An evicted master gives up the leadership and stays out of elections. Applies to the master that is asked. */
  setEvicted(isEvicted: boolean): Promise<void>;
  /** Succeeds if the member is already gone. A worker must be offline first. */
  removeMember(kind: "master" | "worker", name: string): Promise<void>;
}

interface Reply {
  readonly result?: boolean;
  readonly msg?: string;
  readonly members?: readonly {
    readonly leader?: { readonly name?: string };
    readonly master?: { readonly masters?: DmMaster[] };
    readonly worker?: { readonly workers?: DmWorker[] };
  }[];
}

const path = "/apis/v1alpha1/members";

/** `addresses` are those of the masters. */
export function dmApi(http: MemberHttp, addresses: readonly string[]): DmApi {
  return {
    leader: () =>
      http.ask(addresses, { path: `${path}?leader=true` }, (text) => {
        const name = membersOf(text).find((each) => each.leader)?.leader?.name;
        if (!name) throw new Error("the masters have no leader");
        return name;
      }),
    masters: () =>
      http.ask(addresses, { path: `${path}?master=true` }, (text) => membersOf(text).flatMap((each) => each.master?.masters ?? [])),
    workers: () =>
      http.ask(addresses, { path: `${path}?worker=true` }, (text) => membersOf(text).flatMap((each) => each.worker?.workers ?? [])),
    setEvicted: async (isEvicted) => {
      await http.ask(
        addresses,
        { method: "PUT", path: `/apis/v1alpha1/leader/${isEvicted ? "EvictLeaderOp" : "CancelEvictLeaderOp"}`, body: {} },
        membersOf,
      );
    },
    removeMember: (kind, name) =>
      http.ask(addresses, { method: "DELETE", path: `${path}/${kind}/${encodeURIComponent(name)}` }, (text) => {
        if (!text.includes("not exist")) membersOf(text);
      }),
  };
}

/** A failed command is still HTTP 200. */
function membersOf(text: string): NonNullable<Reply["members"]> {
  const reply = JSON.parse(text) as Reply;
  if (reply.result !== true) throw new Error(reply.msg);
  return reply.members ?? [];
}
