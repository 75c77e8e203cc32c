import type { Duplex } from "node:stream";
import { causeText, isRecord, type Logger, TaskGroup, type World } from "@skein/base";
import type { Address } from "../config/address.ts";
import type { View } from "../dcr/core/view.ts";
import { errors } from "../errors.ts";
import { admit } from "../link/handshake.ts";
import type { Silence } from "../link/link.ts";
import type { WriteLease } from "../member/write-lease.ts";
import type { FailedDisk } from "../voting/core/heartbeat.ts";
import { answerCalls } from "../voting/css-connection.ts";
import { AsmPeer } from "./asm-peer.ts";
import { CatalogStore } from "./catalog-store.ts";
import type { Control } from "./control.ts";
import type { DataDisks, LabeledDisk } from "./data-disks.ts";
import { asmErrors } from "./errors.ts";
import { fileCalls } from "./file-calls.ts";
import { groupCalls } from "./group-calls.ts";
import { type AsmRecord, type ControlCalls, type Handlers, isRepeatable, type NodeCalls, readingCalls } from "./protocol.ts";
import { Rebuilder } from "./rebuilder.ts";

export interface AsmNodeOptions {
  readonly world: World;
  /** For the changes to files and disk groups that this node's clients ask for. */
  readonly fileLog: Logger;
  readonly seqno: number;
  readonly token: string;
  readonly disks: DataDisks;
  readonly lease: Pick<WriteLease, "guard">;
  readonly malAddressOf: (seqno: number) => Address;
  readonly readRecord: () => Promise<AsmRecord>;
  readonly saveRecord: (record: AsmRecord) => Promise<void>;
}

const retryMs = 50;
const failoverMsMax = 15 * 60_000;
const tendMs = 1000;

/** One ASM server. It knows which files its own clients have open; everything else is decided by the control node. */
export class AsmNode implements AsyncDisposable {
  readonly #options: AsmNodeOptions;
  readonly #tasks = new TaskGroup();
  readonly #peers = new Map<number, AsmPeer>();
  readonly #openPaths = new Set<string[]>();
  readonly #nodeCalls: Handlers<NodeCalls> = {
    ping: async () => {},
    openPaths: async () => [...new Set([...this.#openPaths].flat())],
    diskKeys: async () => (await this.#options.disks.scan()).map(({ key }) => key),
  };
  #view: Pick<View, "members" | "control"> = { members: [], control: -1 };
  #controlCalls: Promise<Handlers<ControlCalls>> | undefined;
  #rebuilder: Rebuilder | undefined;

  constructor(options: AsmNodeOptions) {
    this.#options = options;
  }

  get failedDisks(): FailedDisk[] {
    return this.#rebuilder?.failedDisks ?? [];
  }

  /** A node stays the control node for as long as it is a member. */
  async changeView(view: Pick<View, "members" | "control">): Promise<void> {
    const { world, seqno: self, token, malAddressOf } = this.#options;
    this.#view = view;
    for (const seqno of view.members)
      if (seqno !== self && !this.#peers.has(seqno)) this.#peers.set(seqno, new AsmPeer(world, malAddressOf(seqno), token));
    const gone = [...this.#peers].filter(([seqno]) => !view.members.includes(seqno));
    for (const [seqno] of gone) this.#peers.delete(seqno);
    if (view.control === self) this.#controlCalls ??= this.#takeControl();
    await Promise.all([this.#controlCalls, ...gone.map(([, peer]) => peer[Symbol.asyncDispose]())]);
  }

  /** The clients of a node that lacks a disk would report it as failed, and so take a mirror from all nodes. */
  async requireAllDisks(): Promise<void> {
    const { disks, readRecord } = this.#options;
    const inUse = Object.values((await readRecord()).currentDisks).flat();
    const present = (await this.#retrying(true, () => this.#ask(this.#view.control, "disks", {}))) as LabeledDisk[];
    const own = (await disks.scan()).map(({ key }) => key);
    const missing = present.find(({ key }) => inUse.includes(key) && !own.includes(key));
    if (missing !== undefined) throw asmErrors.diskNotAttached(missing.label.name, disks.folders.join(", "));
  }

  silences(): Silence[] {
    return [...this.#peers].map(([seqno, { silenceMs }]) => ({ seqno, silenceMs }));
  }

  servePeer(stream: Duplex): void {
    this.#serve(stream, (name, request) => this.#answer(name, request));
  }

  serveClient(stream: Duplex): void {
    const paths: string[] = [];
    const close = (path: string) => void (paths.includes(path) && paths.splice(paths.indexOf(path), 1));
    this.#openPaths.add(paths);
    stream.once("close", () => this.#openPaths.delete(paths));
    this.#serve(stream, async (name, request) => {
      const path = String(request["path"]);
      if (name === "ping") return undefined;
      if (name === "close") return close(path);
      if (name === "open") paths.push(path);
      const isChange = !readingCalls.has(name);
      try {
        const answer = await this.#retrying(isRepeatable(name), () => this.#ask(this.#view.control, name, request));
        if (isChange) this.#options.fileLog.info(name, { ...request, code: 0 });
        return answer;
      } catch (error) {
        if (isChange) this.#options.fileLog.error(name, { ...request, error });
        if (name === "open") close(path);
        throw error;
      }
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([this.#tasks, ...this.#peers.values()].map((each) => each[Symbol.asyncDispose]()));
  }

  #serve(stream: Duplex, handle: (name: string, request: Readonly<Record<string, unknown>>) => Promise<unknown>): void {
    const { world, token } = this.#options;
    const demand = () => ({ key: token, refusal: errors.notMember });
    admit(world, stream, demand, () =>
      answerCalls(world, stream, async ({ name, request }) => {
        if (!isRecord(request)) throw errors.syntax(String(name));
        return await handle(String(name), request);
      }),
    );
  }

  async #ask(seqno: number, name: string, request: unknown): Promise<unknown> {
    if (seqno === this.#options.seqno) return await this.#answer(name, request);
    const peer = this.#peers.get(seqno);
    if (peer === undefined) throw asmErrors.notReady();
    return await peer.call(name, request);
  }

  async #answer(name: string, request: unknown): Promise<unknown> {
    if (Object.hasOwn(this.#nodeCalls, name)) return await this.#nodeCalls[name as keyof NodeCalls]({});
    const calls = await this.#controlCalls;
    if (calls === undefined) throw asmErrors.notReady();
    if (!Object.hasOwn(calls, name)) throw errors.syntax(name);
    try {
      return await calls[name as keyof ControlCalls](request as never);
    } finally {
      await this.#checkLease();
    }
  }

  /** A node that has left the cluster may have a successor already, so its answer must not count. */
  #checkLease(): Promise<void> {
    return this.#options.lease.guard(async () => {}).catch(() => Promise.reject(asmErrors.connectionLost(`${this.#options.seqno}`)));
  }

  async #retrying<Result>(mayRepeat: boolean, attempt: () => Promise<Result>): Promise<Result> {
    const { clock } = this.#options.world;
    const deadlineMs = clock.monotonicMs() + failoverMsMax;
    for (;;) {
      try {
        return await attempt();
      } catch (error) {
        const isLost = asmErrors.connectionLost.is(error);
        if (isLost && !mayRepeat) throw asmErrors.interrupted();
        if (!(isLost || asmErrors.notReady.is(error)) || clock.monotonicMs() > deadlineMs) throw error;
      }
      await clock.sleep(retryMs, this.#tasks.signal);
    }
  }

  async #takeControl(): Promise<Handlers<ControlCalls>> {
    const { world, disks, readRecord, saveRecord } = this.#options;
    const askAll: Control["askAll"] = async (question) => {
      const ask = async (seqno: number) => [seqno, (await this.#ask(seqno, question, {})) as string[]] as const;
      return new Map(await this.#retrying(true, () => Promise.all(this.#view.members.map(ask))));
    };
    const control = { world, disks, askAll, store: new CatalogStore(disks, await readRecord(), saveRecord) };
    const rebuilder = new Rebuilder(control);
    this.#rebuilder = rebuilder;
    this.#tasks.spawn((signal) => tendGroups(control, rebuilder, signal));
    return { ...fileCalls(control), ...groupCalls(control), layout: (request) => rebuilder.layout(request) };
  }
}

/** A group that cannot be repaired now is tried again, and does not hold up the others. */
async function tendGroups({ world, store }: Control, rebuilder: Rebuilder, signal: AbortSignal): Promise<void> {
  const problems = new Map<string, string>();
  for (;;) {
    await world.clock.sleep(tendMs, signal);
    const groups = await store.names();
    rebuilder.forgetAllBut(groups);
    for (const group of groups) {
      const problem = await rebuilder.tend(group, signal).then(() => "", causeText);
      signal.throwIfAborted();
      if (problem !== "" && problem !== problems.get(group)) world.log.error("a disk group cannot be repaired", { group, problem });
      problems.set(group, problem);
    }
  }
}
