/** Calls between the members of a view. Every message carries the sender's view, and its LSN, which makes that a Lamport clock. */
import type { Duplex } from "node:stream";
import { type Listener, TransientMap, type World } from "@skein/base";
import type { Address } from "../config/address.ts";
import { DscError, errors, type Failure, failureOf } from "../errors.ts";
import type { Message } from "./frames.ts";
import { admit } from "./handshake.ts";
import { Link, type Silence } from "./link.ts";

export interface MeshOptions {
  readonly world: World;
  readonly seqno: number;
  readonly addressOf: (seqno: number) => Address;
  /** Known only to those who can read the shared disks. */
  readonly secret: Uint8Array;
}

/** Requests and answers are bytes, or values that JSON can hold. */
export interface Procedure<Request, Answer> {
  /** Rejects with `Interrupted` when a recovery begins. */
  call(seqno: number, request: Request): Promise<Answer>;
  /** Calls all peers, and again if the view changes meanwhile. */
  gather(request: Request): Promise<Answer[]>;
  /** Expects no answer. */
  tell(seqno: number, request: Request): void;
}

/** The work must be repeated in the next view. */
export class Interrupted extends Error {
  override readonly name = "Interrupted";
}

export class Mesh implements AsyncDisposable {
  readonly seqno: number;
  lsn = 0;
  control = 0;
  peers: readonly number[] = [];
  /** Set when all members have reached this view. Messages from earlier ones are dropped. */
  agreedView = 0;
  /** How many were. Links keep the order and admit no expelled process, so there should be none. */
  staleCount = 0;
  readonly #options: MeshOptions;
  readonly #links = new Map<number, { readonly link: Link; readonly sinceView: number }>();
  readonly #handlers = new Map<string, (request: never, from: number) => unknown>();
  readonly #calls = new TransientMap<number, PromiseWithResolvers<unknown>>();
  #view = 0;
  #lastId = 0;
  #listener: Listener | undefined;

  constructor(options: MeshOptions) {
    this.#options = options;
    this.seqno = options.seqno;
  }

  async listen(): Promise<void> {
    const { world, addressOf } = this.#options;
    this.#listener = await world.network.listen(addressOf(this.seqno), (stream) => this.#admit(stream));
  }

  define<Request, Answer>(name: string, handle: (request: Request, from: number) => Answer | Promise<Answer>): Procedure<Request, Answer> {
    this.#handlers.set(name, handle);
    const call = async (seqno: number, request: Request) =>
      seqno === this.seqno ? handle(request, seqno) : (this.#call(seqno, name, request) as Promise<Answer>);
    const gather = async (request: Request): Promise<Answer[]> => {
      for (;;) {
        const { peers } = this;
        try {
          const answers = await Promise.all(peers.map((peer) => call(peer, request)));
          if (peers === this.peers) return answers;
        } catch (error) {
          if (!(error instanceof Interrupted)) throw error;
        }
      }
    };
    const tell = (seqno: number, request: Request) =>
      seqno === this.seqno ? void handle(request, seqno) : this.#links.get(seqno)?.link.post([name, 0, this.#view, this.lsn, request]);
    return { call, gather, tell };
  }

  setMembers(view: number, members: readonly number[]): void {
    const { world, addressOf, secret } = this.#options;
    const credential = () => ({ claim: { seqno: this.seqno, view: this.#view }, keyOf: () => secret });
    this.#view = view;
    this.peers = members.filter((seqno) => seqno !== this.seqno);
    for (const [seqno, { link }] of this.#links) {
      if (members.includes(seqno)) continue;
      link[Symbol.dispose]();
      this.#links.delete(seqno);
    }
    for (const seqno of this.peers) {
      if (this.#links.has(seqno)) continue;
      const receive = (message: Message): void => this.#receive(seqno, link, message);
      const link = new Link({ world, address: addressOf(seqno), credential, receive });
      this.#links.set(seqno, { link, sinceView: view });
    }
  }

  interrupt(): void {
    for (const { reject } of this.#calls.values()) reject(new Interrupted());
    this.#calls.clear();
  }

  silences(): Silence[] {
    return [...this.#links].map(([seqno, { link }]) => ({ seqno, silenceMs: link.silenceMs }));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.setMembers(this.#view, []);
    this.interrupt();
    await this.#listener?.close();
  }

  #call(seqno: number, name: string, request: unknown): Promise<unknown> {
    const peer = this.#links.get(seqno);
    if (peer === undefined) throw new Interrupted();
    const answer = Promise.withResolvers<unknown>();
    this.#calls.set(++this.#lastId, answer);
    peer.link.send([name, this.#lastId, this.#view, this.lsn, request]);
    return answer.promise;
  }

  #receive(from: number, link: Link, [name, id, view, lsn, body]: Message): void {
    if (view < this.agreedView) return void this.staleCount++;
    this.lsn = Math.max(this.lsn, lsn);
    const handle = this.#handlers.get(name);
    if (handle === undefined) {
      if (name === "answer") this.#calls.get(id)?.resolve(body);
      else this.#calls.get(id)?.reject(new DscError(body as Failure));
      this.#calls.delete(id);
    } else if (id === 0) handle(body as never, from);
    else void this.#answer(link, id, () => handle(body as never, from));
  }

  async #answer(link: Link, id: number, handle: () => unknown): Promise<void> {
    try {
      const answer = await handle();
      link.send(["answer", id, this.#view, this.lsn, answer]);
    } catch (error) {
      // The same recovery will interrupt the caller.
      if (!(error instanceof Interrupted)) link.send(["failure", id, this.#view, this.lsn, failureOf(error)]);
    }
  }

  /** A process that was expelled greets with an older view than its successor. */
  #admit(stream: Duplex): void {
    const { world, secret } = this.#options;
    const demand = () => ({ key: secret, refusal: errors.notMember });
    admit(world, stream, demand, ({ seqno, view }) => {
      const peer = this.#links.get(Number(seqno));
      if (peer !== undefined && Number(view) >= peer.sinceView) peer.link.accept(stream);
      else stream.destroy();
    });
  }
}
