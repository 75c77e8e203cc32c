/**
 * How every connection to a dmcss, a dmasmsvr or a MAL port begins. Each side proves that it knows a key, without sending it.
 *
 *   caller: nonce, claim → listener: nonce, salt → caller: proof → listener: proof
 *
 * The caller goes first, so a stranger gets nothing to test guesses against. A claim that needs no proof ends after the second line.
 */
import { createHmac, timingSafeEqual } from "node:crypto";
import type { Duplex } from "node:stream";
import { isRecord, type Random, type World } from "@skein/base";
import { DscError, type Failure, failureOf } from "../errors.ts";

export type Key = string | Uint8Array;

/** Who the caller says it is. */
export type Claim = Readonly<Record<string, unknown>>;

export interface Credential {
  readonly claim: Claim;
  /** Null for a claim that needs no proof. */
  readonly keyOf: ((salt: string) => Key | Promise<Key>) | null;
}

/** What a listener wants proved. */
export interface Demand {
  readonly key: Key;
  /** Lets the caller derive the key from a password. */
  readonly salt?: string;
  readonly refusal: () => DscError;
}

type Line = Readonly<Record<string, unknown>>;

const lineBytesMax = 4096;
const admissionMsMax = 60_000;

export function newKey(random: Random): string {
  return Buffer.from(random.bytes(32)).toString("hex");
}

/** The caller's side. Rejects with a `DscError` if the listener refuses, and closes the stream on any failure. */
export async function greet({ clock, random }: World, stream: Duplex, { claim, keyOf }: Credential, msMax: number): Promise<void> {
  const timer = clock.timer(msMax, () => stream.destroy());
  stream.on("error", () => stream.destroy());
  const exchange = async (line: Line) => {
    send(stream, line);
    const answer = await nextLine(stream);
    if (answer["failure"]) throw new DscError(answer["failure"] as Failure);
    return answer;
  };
  try {
    const hello = { nonce: newKey(random), claim };
    const challenge = await exchange(hello);
    if (keyOf === null) return;
    const key = await keyOf(String(challenge["salt"]));
    const { proof } = await exchange({ proof: proofOf(key, "caller", hello, challenge) });
    if (!isSame(proof, proofOf(key, "listener", hello, challenge))) throw new Error("the listener does not know the key");
  } catch (error) {
    stream.destroy();
    throw error;
  } finally {
    timer.cancel();
  }
}

/** The listener's side. `serve` is called only for a caller that has met the demand for its claim. Any other is told why, and cut off. */
export function admit(
  { clock, random }: World,
  stream: Duplex,
  demandOf: (claim: Claim) => Demand | null | Promise<Demand | null>,
  serve: (claim: Claim) => void,
): void {
  const close = () => void stream.destroy();
  const timer = clock.timer(admissionMsMax, close);
  stream.on("error", close).on("end", close);
  stream.once("close", () => timer.cancel());
  const check = async (): Promise<readonly [claim: Claim, lastLine: Line]> => {
    const hello = await nextLine(stream);
    const claim = isRecord(hello["claim"]) ? hello["claim"] : {};
    const demand = await demandOf(claim);
    if (demand === null) return [claim, {}];
    const challenge = { nonce: newKey(random), salt: demand.salt ?? "" };
    send(stream, challenge);
    if (!isSame((await nextLine(stream))["proof"], proofOf(demand.key, "caller", hello, challenge))) throw demand.refusal();
    return [claim, { proof: proofOf(demand.key, "listener", hello, challenge) }];
  };
  check().then(
    ([claim, lastLine]) => {
      if (stream.destroyed) return;
      timer.cancel();
      send(stream, lastLine);
      serve(claim);
    },
    (error: unknown) => {
      send(stream, { failure: failureOf(error) });
      stream.end();
    },
  );
}

/** It covers both nonces and the side, so it can be neither replayed nor sent back. */
function proofOf(key: Key, side: "caller" | "listener", hello: Line, challenge: Line): string {
  return createHmac("sha256", key)
    .update(JSON.stringify([side, hello, challenge]))
    .digest("hex");
}

function isSame(given: unknown, expected: string): boolean {
  const bytes = Buffer.from(typeof given === "string" ? given : "");
  return bytes.length === expected.length && timingSafeEqual(bytes, Buffer.from(expected));
}

function send(stream: Duplex, line: Line): void {
  if (!stream.destroyed) stream.write(`${JSON.stringify(line)}\n`);
}

/** The two sides take turns, so nothing follows a line. */
async function nextLine(stream: Duplex): Promise<Line> {
  const { promise, resolve, reject } = Promise.withResolvers<string>();
  let bytes = Buffer.alloc(0);
  const fail = () => reject(new Error("the connection ended during the handshake"));
  const take = (chunk: Buffer) => {
    bytes = Buffer.concat([bytes, chunk]);
    if (bytes.length > lineBytesMax) stream.destroy();
    else if (bytes.includes("\n")) resolve(bytes.toString());
  };
  if (stream.destroyed) fail();
  stream.on("data", take).on("close", fail);
  const line: unknown = JSON.parse(await promise.finally(() => stream.off("data", take).off("close", fail)));
  return isRecord(line) ? line : {};
}
