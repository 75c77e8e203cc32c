import type { TlsFiles, World } from "@skein/base";

const askTimeoutMs = 2_000;
const answerBytesMax = 64 * 1024 * 1024;

/** One HTTP/1.1 exchange on a connection of its own. */
export async function httpCall(
  world: World,
  address: string,
  method: string,
  path: string,
  body = "",
  signal?: AbortSignal,
  tls?: TlsFiles,
): Promise<{ readonly status: number; readonly text: string }> {
  const [host = "", port = ""] = address.split(":");
  const stream = await world.network.connect({
    host,
    port: Number(port),
    timeoutMs: askTimeoutMs,
    ...(tls === undefined ? {} : { tls }),
    ...(signal === undefined ? {} : { signal }),
  });
  const giveUp = () => stream.destroy(new Error(`${address} does not answer`));
  const timer = world.clock.timer(askTimeoutMs * 5, giveUp);
  signal?.addEventListener("abort", giveUp);
  if (signal?.aborted === true) giveUp();
  try {
    const payload = Buffer.from(body, "utf8");
    const type = body === "" ? "" : "Content-Type: application/json\r\n";
    stream.write(`${method} ${path} HTTP/1.1\r\nHost: ${address}\r\n${type}Content-Length: ${payload.length}\r\nConnection: close\r\n\r\n`);
    stream.write(payload);
    const parts: Buffer[] = [];
    let bytes = 0;
    for await (const part of stream as AsyncIterable<Buffer>) {
      parts.push(part);
      bytes += part.length;
      if (bytes > answerBytesMax) throw new Error(`${address}${path}: the answer is over ${answerBytesMax} bytes`);
    }
    return parseHttpAnswer(Buffer.concat(parts));
  } finally {
    timer.cancel();
    signal?.removeEventListener("abort", giveUp);
    stream.destroy();
  }
}

function parseHttpAnswer(answer: Buffer): { readonly status: number; readonly text: string } {
  const end = answer.indexOf("\r\n\r\n");
  const head = answer.subarray(0, end).toString("latin1");
  const status = Number(/^HTTP\/1\.[01] (\d{3})/.exec(head)?.[1]);
  if (end < 0 || !Number.isInteger(status)) throw new Error("not an HTTP answer");
  let rest = answer.subarray(end + 4);
  if (/^transfer-encoding:\s*chunked/im.test(head)) {
    const chunks: Buffer[] = [];
    for (;;) {
      const line = rest.indexOf("\r\n");
      const length = Number.parseInt(rest.subarray(0, line).toString("latin1"), 16);
      if (line < 0 || !(length > 0)) break;
      chunks.push(rest.subarray(line + 2, line + 2 + length));
      rest = rest.subarray(line + 4 + length);
    }
    rest = Buffer.concat(chunks);
  }
  return { status, text: rest.toString("utf8") };
}
