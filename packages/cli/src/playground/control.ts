/**
 * How a second terminal talks to a playground: one line of JSON each way over the loopback. Port and token are in a file that only
 * the user who started it may read.
 */
import { join } from "node:path";
import type { Duplex } from "node:stream";
import { causeText, unlessAborted, type World } from "@skein/base";
import { cacheFolder } from "@skein/servers";
import { UsageError } from "../command.ts";
import { asTyped } from "../release.ts";

export interface ControlRequest {
  readonly token: string;
  readonly words: readonly string[];
}

export interface ControlAnswer {
  readonly ok: boolean;
  readonly lines: readonly string[];
}

interface ControlFile {
  readonly port: number;
  readonly token: string;
  readonly pid: number;
}

const folder = join(cacheFolder, "playground");
const controlFile = (name: string) => join(folder, `${name}.json`);
const lineBytesMax = 64 * 1024;
const answerTimeoutMs = 600_000;
/** Any local user can connect, so idle connections must not lock the owner out for long. */
const askTimeoutMs = 5_000;

/** Null if no playground of this name is running. A killed one leaves its file behind, and its pid may have been reused. */
export async function readControl(world: World, name: string): Promise<ControlFile | null> {
  const path = controlFile(name);
  if ((await world.disk.stat(path)) === null) return null;
  const control = parse<ControlFile>(Buffer.from(await world.disk.readFile(path)).toString("utf8"));
  if (typeof control?.port !== "number" || (await world.disk.stat(`/proc/${control.pid}`)) === null) return null;
  try {
    (await world.network.connect({ host: "127.0.0.1", port: control.port, timeoutMs: askTimeoutMs })).destroy();
    return control as ControlFile;
  } catch {
    return null;
  }
}

export const ctlLine = (name: string) => `${asTyped("skein")} playground ctl${name === "default" ? "" : ` --name ${name}`}`;

type Obey = (words: readonly string[]) => Promise<readonly string[]>;

export interface OrderServer extends AsyncDisposable {
  /** Aborted by `ctl stop` too. */
  readonly signal: AbortSignal;
  /** Until this is called, only `stop` is obeyed. */
  accept(obey: Obey): void;
}

/** Call it before starting anything, so that a duplicate name is detected and "stop" can cancel the startup. */
export async function serveOrders(world: World, name: string, parent: AbortSignal): Promise<OrderServer> {
  const stop = new AbortController();
  const signal = AbortSignal.any([parent, stop.signal]);
  let obey: Obey | null = null;
  const served = await serveControl(world, name, async (words) => {
    if (words[0] === "stop") {
      if (words.length > 1) throw new UsageError(`stop ends the whole playground; for one process, use: ${ctlLine(name)} kill ${words[1]}`);
      stop.abort();
      return ["stopping the playground"];
    }
    if (obey === null || signal.aborted)
      throw new UsageError("the playground is starting or stopping; try again once it shows its status table");
    return await obey(words);
  });
  return {
    ...served,
    signal,
    accept: (given) => {
      obey = given;
    },
  };
}

export async function serveControl(
  world: World,
  name: string,
  run: (words: readonly string[]) => Promise<readonly string[]>,
): Promise<AsyncDisposable> {
  const token = Buffer.from(world.random.bytes(24)).toString("base64url");
  const listener = await world.network.listen({ host: "127.0.0.1", port: 0, connectionsMax: 16 }, (stream) => {
    stream.on("error", () => {});
    void answer(world, stream, token, run).finally(() => stream.end());
  });
  const path = controlFile(name);
  await world.disk.makeFolder(folder);
  await world.disk.writeFileAtomic(path, JSON.stringify({ port: listener.port, token, pid: process.pid } satisfies ControlFile), {
    mode: 0o600,
  });
  return {
    [Symbol.asyncDispose]: async () => {
      await listener.close();
      if ((await readControl(world, name)) === null) await world.disk.remove(path);
    },
  };
}

async function answer(
  world: World,
  stream: Duplex,
  token: string,
  run: (words: readonly string[]) => Promise<readonly string[]>,
): Promise<void> {
  let result: ControlAnswer;
  try {
    const request = parse<ControlRequest>(await readLine(world, stream, askTimeoutMs));
    if (request?.token !== token) throw new Error("wrong token");
    const words = Array.isArray(request.words) ? request.words.map(String) : [];
    result = { ok: true, lines: await run(words) };
  } catch (error) {
    result = { ok: false, lines: [causeText(error)] };
  }
  stream.write(`${JSON.stringify(result)}\n`);
}

/** Null for invalid JSON, so that a caller without the token learns nothing more. */
function parse<T>(text: string): Partial<T> | null {
  try {
    return JSON.parse(text) as Partial<T> | null;
  } catch {
    return null;
  }
}

/** Null when no playground of this name runs. `signal` ends the wait, not the command. */
export async function askControl(
  world: World,
  name: string,
  words: readonly string[],
  signal?: AbortSignal,
): Promise<ControlAnswer | null> {
  const control = await readControl(world, name);
  if (control === null) return null;
  const stream = await world.network.connect({ host: "127.0.0.1", port: control.port, timeoutMs: 5_000 });
  try {
    stream.write(`${JSON.stringify({ token: control.token, words } satisfies ControlRequest)}\n`);
    return JSON.parse(await unlessAborted(readLine(world, stream, answerTimeoutMs), signal)) as ControlAnswer;
  } finally {
    stream.destroy();
  }
}

async function readLine(world: World, stream: Duplex, timeoutMs: number): Promise<string> {
  const timer = world.clock.timer(timeoutMs, () => stream.destroy(new Error("no answer")));
  try {
    let bytes = Buffer.alloc(0);
    for await (const part of stream.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>) {
      bytes = Buffer.concat([bytes, part]);
      const end = bytes.indexOf("\n");
      if (end >= 0) return bytes.subarray(0, end).toString("utf8");
      if (bytes.length > lineBytesMax) throw new Error("a line is too long");
    }
    throw new Error("the connection ended early");
  } finally {
    timer.cancel();
  }
}
