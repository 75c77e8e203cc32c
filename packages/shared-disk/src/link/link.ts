/** Ordered, exactly-once messages between two nodes. Each side dials its own connection, and resends what was not acknowledged. */
import type { Duplex } from "node:stream";
import type { Timer, World } from "@skein/base";
import type { Address } from "../config/address.ts";
import { encodeFrame, type Frame, FrameReader, type Message } from "./frames.ts";
import { type Credential, greet } from "./handshake.ts";

export interface LinkOptions {
  readonly world: World;
  readonly address: Address;
  readonly credential: () => Credential;
  readonly receive: (message: Message) => void;
}

/** How long ago a peer was last heard. */
export interface Silence {
  readonly seqno: number;
  readonly silenceMs: number;
}

const heartbeatMs = 500;
const redialMs = 25;
/** TCP doubles its pause after each loss, so a stalled connection may stay silent long after the network is back. A new one does not. */
export const stalledMsMax = 5000;
const frameMessagesMax = 256;
/** Gives the peer of an idle link something to acknowledge, so that a stall shows there too. */
const ping: Message = ["", 0, 0, 0, null];

export class Link implements Disposable {
  readonly #options: LinkOptions;
  readonly #closing = new AbortController();
  readonly #unacknowledged: Message[] = [];
  #acknowledged = 0;
  #sent = 0;
  #received = 0;
  #outbound: Duplex | undefined;
  #inbound: Duplex | undefined;
  #isFlushDue = false;
  #isLateFlushDue = false;
  #heardAtMs: number;
  #progressAtMs = 0;
  #heartbeat: Timer;

  constructor(options: LinkOptions) {
    this.#options = options;
    this.#heardAtMs = options.world.clock.monotonicMs();
    this.#heartbeat = options.world.clock.timer(heartbeatMs, () => this.#beat());
    this.#dial();
  }

  get silenceMs(): number {
    return this.#options.world.clock.monotonicMs() - this.#heardAtMs;
  }

  /** Leaves before the next input is handled, so that the peer can work meanwhile. Messages of one event share a frame. */
  send(message: Message): void {
    this.#unacknowledged.push(message);
    if (this.#isFlushDue) return;
    this.#isFlushDue = true;
    void Promise.resolve().then(() => {
      this.#isFlushDue = false;
      this.#flush();
    });
  }

  /** Leaves with the next message, or at the end of the turn. */
  post(message: Message): void {
    this.#unacknowledged.push(message);
    if (this.#isLateFlushDue) return;
    this.#isLateFlushDue = true;
    this.#options.world.clock.afterTurn(() => {
      this.#isLateFlushDue = false;
      if (this.#hasUnsent) this.#flush();
    });
  }

  /** Takes over the connection that the peer dialled, after the handshake. */
  accept(stream: Duplex): void {
    this.#inbound?.destroy();
    this.#inbound = stream;
    const reader = new FrameReader();
    stream.on("data", (chunk: Buffer) => {
      for (const frame of reader.feed(chunk)) if (!stream.destroyed) this.#take(frame);
    });
  }

  [Symbol.dispose](): void {
    this.#closing.abort();
    this.#heartbeat.cancel();
    this.#outbound?.destroy();
    this.#inbound?.destroy();
  }

  get #hasUnsent(): boolean {
    return this.#sent < this.#acknowledged + this.#unacknowledged.length;
  }

  #take([first, received, messages]: Frame): void {
    this.#heardAtMs = this.#options.world.clock.monotonicMs();
    if (received > this.#acknowledged) {
      this.#unacknowledged.splice(0, received - this.#acknowledged);
      this.#acknowledged = received;
      this.#progressAtMs = this.#heardAtMs;
    }
    for (const message of messages.slice(this.#received - first)) {
      this.#received++;
      if (message[0] !== ping[0]) this.#options.receive(message);
    }
  }

  #flush(): void {
    if (this.#outbound === undefined || this.#outbound.destroyed) return;
    this.#sent = Math.max(this.#sent, this.#acknowledged);
    do {
      const from = this.#sent - this.#acknowledged;
      const messages = this.#unacknowledged.slice(from, from + frameMessagesMax);
      this.#outbound.write(encodeFrame([this.#sent, this.#received, messages]));
      this.#sent += messages.length;
    } while (this.#hasUnsent);
  }

  #beat(): void {
    const { clock } = this.#options.world;
    if (this.#unacknowledged.length === 0) {
      this.#progressAtMs = clock.monotonicMs();
      this.#unacknowledged.push(ping);
    }
    if (clock.monotonicMs() - this.#progressAtMs > stalledMsMax) this.#outbound?.destroy();
    this.#flush();
    this.#heartbeat = clock.timer(heartbeatMs, () => this.#beat());
  }

  /** Keeps trying while the peer is a member: CSS decides when to give up on it. */
  #dial(): void {
    const { world, address, credential } = this.#options;
    const { signal } = this.#closing;
    if (signal.aborted) return;
    const redial = () => void world.clock.timer(redialMs, () => this.#dial());
    const use = async (stream: Duplex) => {
      await greet(world, stream, credential(), stalledMsMax);
      const close = () => void stream.destroy();
      if (stream.destroyed) return redial();
      stream.on("end", close).once("close", redial).resume();
      if (signal.aborted) return close();
      this.#outbound = stream;
      this.#sent = 0;
      this.#progressAtMs = world.clock.monotonicMs();
      this.#flush();
    };
    world.network
      .connect({ ...address, timeoutMs: stalledMsMax, signal })
      .then(use)
      .catch(redial);
  }
}
