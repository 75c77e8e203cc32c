/** Addresses messages to other stores. They leave together at the end of a turn. */
import type { Message } from "@skein/raft";
import type { Envelope, EnvelopeBody, PeerAddress } from "../core/codec.ts";
import { epochOf } from "../core/region.ts";
import type { Peer } from "../state/peer.ts";
import type { Runtime } from "../state/runtime.ts";
import type { StoreTransport } from "../transport/transport.ts";

interface Uses {
  readonly runtime: Runtime;
  readonly transport: StoreTransport;
}

interface Events {
  /** A message was queued outside of a turn. */
  readonly onPosted: () => void;
  readonly onSnapshotNeeded: (peer: Peer, to: number) => void;
}

export class Outbox {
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
    this.#uses.transport.send(this.#envelope(peer, { id: to, storeId }, { kind: "raft", term, body, sleep }));
  }

  /** A message about a replica that is not Raft's. */
  notify(peer: Peer, to: PeerAddress, content: EnvelopeBody): void {
    this.post(this.#envelope(peer, to, content));
  }

  post(envelope: Envelope): void {
    this.#uses.transport.send(envelope);
    this.#events.onPosted();
  }

  flush(): void {
    this.#uses.transport.flush();
  }

  #envelope({ id, regionId, region }: Peer, to: PeerAddress, content: EnvelopeBody): Envelope {
    return { regionId, from: { id, storeId: this.#uses.runtime.storeId }, to, epoch: epochOf(region), content };
  }
}
