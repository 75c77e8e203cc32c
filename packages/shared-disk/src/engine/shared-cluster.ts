import { unlessAborted } from "@skein/base";
import { type Cluster, type Ownership, type ServerInfo, Subscriptions } from "@skein/sql";
import type { Procedure } from "../link/mesh.ts";
import { SharedTransaction } from "../transactions/shared-transaction.ts";
import { prefixes, type Tools } from "../transactions/tools.ts";
import { seek } from "../tree/tree.ts";
import { valueAt, writeVersion } from "../tree/versions.ts";

/** Counters are keys of the tree, and a role is a row lock. */
export class SharedCluster implements Cluster, AsyncDisposable {
  /** Set in the first view. */
  serverId = 0;
  readonly #tools: Tools;
  readonly #closing = new AbortController();
  readonly #subscriptions: Subscriptions;
  readonly #topics = new Set<string>();
  readonly #roles = new Set<string>();
  readonly #infos: Procedure<null, ServerInfo[]>;
  readonly #wake: Procedure<string, void>;
  readonly #times: Procedure<number, number>;
  readonly #owns: Procedure<string, boolean>;
  #info: ServerInfo[] = [];

  constructor(tools: Tools) {
    const { mesh, world, nowMs } = tools;
    this.#tools = tools;
    this.#subscriptions = new Subscriptions(world);
    this.#infos = mesh.define("info", () => this.#info);
    this.#wake = mesh.define("wake", (topic: string) => this.#subscriptions.wake(topic));
    this.#times = mesh.define("time", (atLeastMs: number) => nowMs(atLeastMs));
    this.#owns = mesh.define("owns", (role: string) => this.#roles.has(role));
  }

  /** A lost node may have committed a change without announcing it. */
  async enterView(): Promise<void> {
    this.serverId ||= Number(await this.allocateIds("shared-disk servers", 1));
    for (const topic of this.#topics) this.#subscriptions.wake(topic);
  }

  async register(info: ServerInfo): Promise<void> {
    this.#info = [info];
  }

  async servers(): Promise<ServerInfo[]> {
    return [this.#info, ...(await this.#infos.gather(null))].flat();
  }

  allocateIds(counter: string, count: number, above = 0n): Promise<bigint> {
    const key = prefixes.counter + counter;
    return this.#tools.pages.run((draft) => {
      const reserved = BigInt(valueAt(draft, seek(draft, key, "write").cell) ?? 0);
      const last = reserved > above ? reserved : above;
      writeVersion(draft, this.#tools.mesh.seqno, key, String(last + BigInt(count)));
      return last + 1n;
    });
  }

  dropCounter(counter: string): Promise<void> {
    return this.#tools.pages.run((draft) => writeVersion(draft, this.#tools.mesh.seqno, prefixes.counter + counter, null));
  }

  async notify(topic: string): Promise<void> {
    const { seqno, peers } = this.#tools.mesh;
    for (const member of [seqno, ...peers]) this.#wake.tell(member, topic);
  }

  subscribe(topic: string, refresh: () => Promise<void>): Disposable {
    this.#topics.add(topic);
    return this.#subscriptions.add(topic, refresh);
  }

  /** Every node has reached the time that this returns. */
  async now(): Promise<number> {
    const nowMs = this.#tools.nowMs(Math.max(...(await this.#times.gather(0))));
    await this.#times.gather(nowMs);
    return nowMs;
  }

  async campaign(role: string, signal: AbortSignal): Promise<Ownership> {
    const seat = new SharedTransaction(this.#tools, {});
    const ended = AbortSignal.any([signal, this.#closing.signal]);
    seat.startStatement({ signal: ended, lockWaitMs: Infinity });
    try {
      await unlessAborted(seat.lock([prefixes.role + role]), ended);
    } catch (error) {
      await seat.rollback();
      throw error;
    }
    this.#roles.add(role);
    const resigned = new AbortController();
    const resign = () => {
      if (!resigned.signal.aborted) this.#roles.delete(role);
      resigned.abort();
      return seat.rollback();
    };
    return { lost: AbortSignal.any([resigned.signal, this.#closing.signal]), [Symbol.asyncDispose]: resign };
  }

  async hasOwner(role: string): Promise<boolean> {
    return this.#roles.has(role) || (await this.#owns.gather(role)).includes(true);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#closing.abort();
    await this.#subscriptions[Symbol.asyncDispose]();
  }
}
