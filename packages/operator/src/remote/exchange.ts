/** The streams of one remote process, from start to exit. */
import type { Readable, Writable } from "node:stream";
import type { RemoteProcess } from "./connection.ts";
import { startMark } from "./script-frame.ts";

export interface Streams {
  readonly input?: AsyncIterable<Uint8Array>;
  readonly keepsInputOpen?: boolean;
  /** Receives standard output, which is then not part of the outcome. */
  readonly output?: (parts: AsyncIterable<Buffer>) => Promise<void>;
}

export interface Outcome {
  readonly started: boolean;
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

const outputBytesMax = 16 * 1024 * 1024;

export async function exchange(remote: RemoteProcess, script: string, streams: Streams): Promise<Outcome> {
  let started = false;
  async function* afterMark(): AsyncIterable<Buffer> {
    let head = Buffer.alloc(0);
    for await (const part of partsOf(remote.stdout)) {
      if (started) {
        yield part;
        continue;
      }
      head = Buffer.concat([head.subarray(-startMark.length), part]);
      const at = head.indexOf(startMark);
      started = at >= 0;
      if (started) yield head.subarray(at + startMark.length);
    }
  }
  const ended = Promise.all([(streams.output ?? textOf)(afterMark()), textOf(partsOf(remote.stderr)), remote.exitCode]);
  // A script may exit without reading its input, so only a failure to produce the input is waited for.
  const [stdout, stderr, code] = await Promise.race([ended, feed(remote.stdin, script, streams).then(() => ended)]);
  return { started, code, stdout: stdout ?? "", stderr };
}

function partsOf(stream: Readable): AsyncIterable<Buffer> {
  return stream.iterator({ destroyOnReturn: false });
}

async function feed(stdin: Writable, script: string, { input, keepsInputOpen }: Streams): Promise<void> {
  stdin.on("error", () => {}); // the exit code says why the script stopped reading
  stdin.write(script);
  for await (const part of input ?? []) if (await new Promise((written) => stdin.write(part, written))) return;
  if (!keepsInputOpen) stdin.end();
}

async function textOf(parts: AsyncIterable<Buffer>): Promise<string> {
  const kept: Buffer[] = [];
  let sizeBytes = 0;
  for await (const part of parts) {
    if (sizeBytes < outputBytesMax) kept.push(part.subarray(0, outputBytesMax - sizeBytes));
    sizeBytes += part.length;
  }
  return Buffer.concat(kept).toString() + (sizeBytes > outputBytesMax ? `\n[${sizeBytes - outputBytesMax} more bytes omitted]\n` : "");
}
