import type { Duplex } from "node:stream";
import type { Clock } from "@skein/base";
import type { SqlError } from "@skein/expression";
import { type ByteString, PacketFramer, partBytesMax } from "@skein/mysql";
import { protocolErrors } from "./errors.ts";
import { u32 } from "./fields.ts";

/** Output is sent in writes of about this size, so a small answer takes one. */
const flushBytes = 64 * 1024;
const loginBytesMax = 128 * 1024;

/** The packets of one connection. Input is not read further ahead than one packet and one chunk. */
export class PacketStream {
  readonly #socket: Duplex;
  readonly #clock: Clock;
  readonly #packetBytesMax: number;
  readonly #framer: PacketFramer;
  readonly #received: { readonly payload: Buffer; readonly sequence: number }[] = [];
  #inputBytesLeft = loginBytesMax;
  #failure: SqlError | null = null;
  #wake: (() => void) | null = null;
  #deadlineMs = Number.POSITIVE_INFINITY;
  #output: ByteString = "";
  #sequence = 0;

  constructor(socket: Duplex, clock: Clock, packetBytesMax: number) {
    this.#socket = socket;
    this.#clock = clock;
    this.#packetBytesMax = packetBytesMax;
    this.#framer = new PacketFramer(
      (bytes, start, end, _first, sequence) => this.#received.push({ payload: bytes.subarray(start, end), sequence }),
      packetBytesMax,
    );
    socket.on("data", (chunk: Buffer) => this.#receive(chunk));
    socket.on("drain", () => this.#wake?.());
    socket.on("error", () => socket.destroy());
    socket.on("close", () => this.#fail(protocolErrors.connectionLost()));
  }

  /** Lifts the limit on input that applies until the client has logged in. */
  trust(): void {
    this.#inputBytesLeft = Number.POSITIVE_INFINITY;
  }

  /** Whether the client has kept a read or a write waiting for too long. Polling this saves a timer for each command. */
  get isOverdue(): boolean {
    return this.#wake !== null && this.#clock.monotonicMs() > this.#deadlineMs;
  }

  async read(timeoutMs: number): Promise<Buffer> {
    for (;;) {
      const packet = this.#received.shift();
      if (packet !== undefined) {
        this.#sequence = packet.sequence + 1;
        return packet.payload;
      }
      if (this.#failure !== null) {
        // The error answers the part with which the packet passed the limit.
        this.#sequence = Math.ceil(this.#packetBytesMax / partBytesMax);
        throw this.#failure;
      }
      this.#socket.resume();
      await this.#event(timeoutMs);
    }
  }

  write(payload: ByteString): void {
    for (let at = 0; at <= payload.length; at += partBytesMax) {
      const part = payload.length < partBytesMax ? payload : payload.slice(at, at + partBytesMax);
      this.#output += u32(part.length | (this.#sequence++ << 24)) + part;
    }
    if (this.#output.length >= flushBytes) this.flush();
  }

  flush(): void {
    if (this.#output !== "" && this.#socket.writable) this.#socket.write(this.#output, "latin1");
    this.#output = "";
  }

  get isCongested(): boolean {
    return this.#socket.writableNeedDrain;
  }

  async drain(timeoutMs: number): Promise<void> {
    while (this.isCongested) await this.#event(timeoutMs);
    if (this.#socket.destroyed) throw protocolErrors.connectionLost();
  }

  /** Discards input until the client hangs up: closing on unread input would reset the connection and lose the last answer. */
  async end(timeoutMs: number): Promise<void> {
    this.flush();
    this.#fail(protocolErrors.connectionLost());
    this.#socket.end().resume();
    while (!this.#socket.destroyed) await this.#event(timeoutMs);
  }

  #receive(chunk: Buffer): void {
    if (this.#failure !== null) return;
    this.#inputBytesLeft -= chunk.length;
    if (this.#inputBytesLeft < 0) {
      this.#fail(protocolErrors.badHandshake("the login request is too large"));
      return;
    }
    if (this.#received.length > 0) this.#socket.pause();
    try {
      this.#framer.feed(chunk);
      this.#wake?.();
    } catch {
      this.#fail(protocolErrors.packetTooLarge());
    }
  }

  #fail(failure: SqlError): void {
    this.#failure ??= failure;
    this.#wake?.();
  }

  #event(timeoutMs: number): Promise<void> {
    this.#deadlineMs = this.#clock.monotonicMs() + timeoutMs;
    return new Promise((resolve) => {
      this.#wake = () => {
        this.#wake = null;
        resolve();
      };
    });
  }
}
