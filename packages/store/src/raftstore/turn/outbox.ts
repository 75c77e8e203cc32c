/** Addresses messages to other stores. They leave together at the end of a turn. */
import type { Message } from "@skein/raft";
import type { Envelope, EnvelopeBody, PeerAddress } from "../core/codec.ts";
import { joinAppends } from "../core/join-appends.ts";
import { epochOf } from "../core/region.ts";
import type { Centres } from "../state/centres.ts";
import type { Peer } from "../state/peer.ts";
import type { Runtime } from "../state/runtime.ts";
import type { StoreTransport } from "../transport/transport.ts";

interface Uses {
  readonly runtime: Runtime;
  readonly centres: Centres;
  readonly transport: StoreTransport;
}

interface Events {
  /** A message was queued outside of a turn. */
  readonly onPosted: () => void;
  readonly onSnapshotNeeded: (peer: Peer, to: number) => void;
}

/** Appends that no commit waits for are collected this long. Each batch costs a store about a millisecond of CPU and a sync, whatever its size. */
const deferMs = 40;

export class Outbox {
  /** By store. They leave before any other message to that store, which keeps the order. */
  readonly #deferred = new Map<number, Envelope[]>();
  #isTimerSet = false;
  readonly #uses: Uses;
  readonly #events: Events;

  constructor(uses: Uses, events: Events) {
    this.#uses = uses;
    this.#events = events;
  }

  /** A message of Raft. The caller is in a turn, or causes one. */
  send(peer: Peer, message: Message): void {
    if (message.kind === "snapshot") return this.#events.onSnapshotNeeded(peer, message.to);
    const storeId = peer.storeOf.get(message.to);
    if (storeId === undefined || this.#uses.runtime.removedStores.has(storeId)) return;
    const { from: _from, to, term, ...body } = message;
    const sleep =
      (body.kind === "heartbeat" && (peer.wantsSleep || peer.isAsleep)) ||
      (body.kind === "heartbeatAnswer" && peer.isAsleep && !peer.isLeader);
    const envelope = this.#envelope(peer, { id: to, storeId }, { kind: "raft", term, body, sleep });
    if (body.kind === "append" && this.#mayWait(peer, to)) this.#defer(envelope);
    else this.#send(envelope);
  }

  /** A message about a replica that is not Raft's. */
  notify(peer: Peer, to: PeerAddress, content: EnvelopeBody): void {
    this.post(this.#envelope(peer, to, content));
  }

  post(envelope: Envelope): void {
    this.#send(envelope);
    this.#events.onPosted();
  }

  flush(): void {
    this.#uses.transport.flush();
  }

  /** A transfer of leadership holds up writes, and a probe goes on only when it is answered. */
  #mayWait(peer: Peer, to: number): boolean {
    return !this.#uses.centres.isAwaited(peer, to) && !peer.raft.isTransferring && peer.raft.progress.get(to)?.state.kind === "replicate";
  }

  #send(envelope: Envelope): void {
    this.#release(envelope.to.storeId);
    this.#uses.transport.send(envelope);
  }

  #defer(envelope: Envelope): void {
    const { runtime } = this.#uses;
    const waiting = this.#deferred.get(envelope.to.storeId);
    if (waiting === undefined) this.#deferred.set(envelope.to.storeId, [envelope]);
    else waiting.push(envelope);
    if (this.#isTimerSet) return;
    this.#isTimerSet = true;
    runtime.world.clock.timer(deferMs, () =>
      runtime.guard(() => {
        this.#isTimerSet = false;
        for (const storeId of this.#deferred.keys()) this.#release(storeId);
        this.flush();
      }),
    );
  }

  #release(storeId: number): void {
    const waiting = this.#deferred.get(storeId);
    if (waiting === undefined) return;
    this.#deferred.delete(storeId);
    const { runtime, transport } = this.#uses;
    for (const envelope of joinAppends(waiting, runtime.options.appendBytesMax)) transport.send(envelope);
  }

  #envelope({ id, regionId, region }: Peer, to: PeerAddress, content: EnvelopeBody): Envelope {
    return { regionId, from: { id, storeId: this.#uses.runtime.storeId }, to, epoch: epochOf(region), content };
  }
}
