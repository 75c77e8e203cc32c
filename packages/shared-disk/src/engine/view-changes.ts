/**
 * A node joins without stopping anyone: it holds no latches, so the members only have to start asking it. After a loss, all members
 * stop and drop their caches, and the control node replays every log. Open transactions survive, since their writes are buffered.
 */
import { Semaphore, unlessAborted } from "@skein/base";
import type { View } from "../dcr/core/view.ts";
import type { Procedure } from "../link/mesh.ts";
import type { PageFile } from "../pages/page-file.ts";
import { LogRing } from "../redo/log-ring.ts";
import { recover } from "../redo/recover.ts";
import type { Tools } from "../transactions/tools.ts";
import type { EngineOptions } from "./options.ts";

export class ViewChanges {
  /** By seqno: the LSN after the recovery that followed its last loss. */
  readonly crashLsns: Record<number, number> = {};
  readonly #options: EngineOptions;
  readonly #tools: Tools;
  readonly #file: PageFile;
  readonly #oneAtATime = new Semaphore(1);
  readonly #arrive: Procedure<number, void>;
  /** The last barrier that each peer has reached. Every view has two. */
  readonly #reached = new Map<number, number>();
  #onArrival = () => {};

  constructor(options: EngineOptions, tools: Tools, file: PageFile) {
    this.#options = options;
    this.#tools = tools;
    this.#file = file;
    this.#arrive = tools.mesh.define("arrive", (barrier: number, from) => {
      this.#reached.set(from, barrier);
      this.#onArrival();
    });
  }

  async enter(view: View, signal: AbortSignal): Promise<void> {
    using _turn = await this.#oneAtATime.acquire(signal);
    this.#tools.mesh.control = view.control;
    await (view.kind === "join" ? this.#join(view, signal) : this.#recover(view, signal));
  }

  async #join({ number, members, joined }: View, signal: AbortSignal): Promise<void> {
    const { mesh, ranges } = this.#tools;
    mesh.setMembers(number, members);
    ranges.enterView(members);
    await this.#meet(2 * number, number, signal);
    if (joined.includes(mesh.seqno)) await this.#resume(signal);
  }

  async #recover({ kind, number, members, control, lost }: View, signal: AbortSignal): Promise<void> {
    const { mesh, pages, locks, ranges } = this.#tools;
    const suspended = pages.suspend();
    for (const peer of mesh.peers) if (!members.includes(peer)) locks.forgetNode(peer);
    mesh.setMembers(number, members);
    ranges.enterView(members);
    mesh.interrupt();
    await suspended;
    // Links keep the order, so no request of the old view can follow this barrier.
    await this.#meet(2 * number, number, signal);
    pages.forget();
    const options = { ...this.#options, isSalvaging: kind === "start" && this.#options.isSalvaging === true };
    if (mesh.seqno === control) mesh.lsn = Math.max(await recover(this.#file, await options.logs(), options), mesh.lsn);
    await this.#meet(2 * number + 1, number, signal);
    for (const seqno of lost) this.crashLsns[seqno] = mesh.lsn;
    await this.#resume(signal);
  }

  async #resume(signal: AbortSignal): Promise<void> {
    const { seqno, logs } = this.#options;
    const ring = await LogRing.open(seqno, (await logs()).get(seqno));
    signal.throwIfAborted();
    this.#tools.pages.resume(ring);
  }

  /** A peer that is already in a later view may have skipped this barrier, so it does not count. */
  async #meet(barrier: number, view: number, signal: AbortSignal): Promise<void> {
    const { peers } = this.#tools.mesh;
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#onArrival = () => {
      if (peers.every((peer) => [barrier, 2 * view + 1].includes(this.#reached.get(peer) ?? -1))) resolve();
    };
    for (const peer of peers) this.#arrive.tell(peer, barrier);
    this.#onArrival();
    await unlessAborted(promise, signal);
    this.#tools.mesh.agreedView = view;
  }
}
