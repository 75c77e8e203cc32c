/** Calls to a CSS or an ASM server, as lines of JSON over TCP. */
import type { Duplex } from "node:stream";
import { isRecord, unlessAborted, type World } from "@skein/base";
import { type Address, formatAddress } from "../config/address.ts";
import { DscError, type Failure, failureOf } from "../errors.ts";
import { type Credential, greet } from "../link/handshake.ts";
import { votingErrors } from "./errors.ts";

type Calls = Record<string, (request: never) => unknown>;

export interface CssConnection<Known extends Calls> extends Disposable {
  call<Name extends keyof Known & string>(name: Name, request: Parameters<Known[Name]>[0]): Promise<ReturnType<Known[Name]>>;
}

type Message = Readonly<Record<string, unknown>>;

const connectMsMax = 3000;
const cssCallMsMax = 15_000;
/** Every client keeps a call open, so a longer silence means that it is gone. */
const idleMsMax = 60_000;
const lineLengthMax = 1024 * 1024;
const openCallsMax = 256;

export function connectToCss<Known extends Calls>(
  world: World,
  address: Address,
  credential: Credential,
  signal: AbortSignal,
): Promise<CssConnection<Known>> {
  const lost = () => votingErrors.connectionLost(`CSS ${formatAddress(address)}`);
  return connectForCalls(world, address, { credential, signal, lost, greetMsMax: cssCallMsMax, callMsMax: cssCallMsMax });
}

interface CallOptions {
  readonly credential: Credential;
  readonly signal: AbortSignal;
  readonly lost: () => DscError;
  readonly greetMsMax: number;
  readonly callMsMax: number;
}

export async function connectForCalls<Known extends Calls>(
  world: World,
  address: Address,
  { credential, signal, lost, greetMsMax, callMsMax }: CallOptions,
): Promise<CssConnection<Known>> {
  const stream = await world.network.connect({ ...address, signal, timeoutMs: connectMsMax }).catch(() => Promise.reject(lost()));
  await unlessAborted(greet(world, stream, credential, greetMsMax), signal).catch((error: unknown) => {
    stream.destroy();
    throw error instanceof DscError ? error : lost();
  });
  const waiting = new Map<unknown, (answer: Message) => void>();
  let lastId = 0;
  onMessage(stream, (answer) => waiting.get(answer["id"])?.(answer));
  stream.once("close", () => {
    for (const settle of waiting.values()) settle({ failure: failureOf(lost()) });
  });
  const call = async (name: string, request: unknown) => {
    if (stream.destroyed) throw lost();
    const id = ++lastId;
    const timer = world.clock.timer(callMsMax, () => stream.destroy());
    try {
      const answer = new Promise<Message>((resolve) => waiting.set(id, resolve));
      send(stream, { id, name, request });
      const { failure, result } = await unlessAborted(answer, signal);
      if (failure) throw new DscError(failure as Failure);
      return result as never;
    } finally {
      timer.cancel();
      waiting.delete(id);
    }
  };
  return { call, [Symbol.dispose]: () => void stream.destroy() };
}

/** The server's end, after `admit`. A call has the fields `name` and `request`. */
export function answerCalls({ clock }: World, stream: Duplex, handle: (call: Message) => Promise<unknown>): void {
  let openCalls = 0;
  let idle = clock.timer(idleMsMax, () => stream.destroy());
  const answer = (call: Message, outcome: Message) => {
    openCalls--;
    send(stream, { id: call["id"], ...outcome });
  };
  stream.once("close", () => idle.cancel());
  onMessage(stream, (call) => {
    idle.cancel();
    idle = clock.timer(idleMsMax, () => stream.destroy());
    if (++openCalls > openCallsMax) return void stream.destroy();
    handle(call).then(
      (result) => answer(call, { result }),
      (error: unknown) => answer(call, { failure: failureOf(error) }),
    );
  });
}

function send(stream: Duplex, message: Message): void {
  if (stream.writableLength > 4 * lineLengthMax) stream.destroy();
  if (!stream.destroyed) stream.write(`${JSON.stringify(message)}\n`);
}

/** Closes the stream when the peer speaks anything else. */
function onMessage(stream: Duplex, receive: (message: Message) => void): void {
  let rest = "";
  stream.setEncoding("utf8").on("data", (part: string) => {
    const lines = (rest + part).split("\n");
    rest = lines.pop() ?? "";
    const messages = lines.map(parse);
    if (rest.length > lineLengthMax || !messages.every(isRecord)) return void stream.destroy();
    for (const message of messages) receive(message);
  });
}

function parse(line: string): unknown {
  try {
    return JSON.parse(line);
  } catch {
    return null;
  }
}
