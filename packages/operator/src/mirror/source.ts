/** Reads the files of a mirror, from a folder or over HTTP. Nothing here is verified. */
import { join, resolve } from "node:path";
import type { World } from "@skein/base";
import { tiupErrors } from "../errors/tiup-errors.ts";
import { readChunks } from "../home/files.ts";
import { isRemote, withoutPassword } from "./core/address.ts";

const silenceMsMax = 30_000;
const manifestBytesMax = 32 * 1024 * 1024;

export const normalizeAddress = (address: string): string => (isRemote(address) ? address.replace(/\/+$/, "") : resolve(address));

export async function* fetchChunks(world: World, address: string, file: string, signal?: AbortSignal): AsyncGenerator<Uint8Array> {
  try {
    yield* isRemote(address) ? download(world, new URL(address + join("/", file)), signal) : readChunks(world.disk, join(address, file));
  } catch (error) {
    signal?.throwIfAborted();
    throw tiupErrors.unreadable([file, withoutPassword(address)], (error as Error).cause ?? error);
  }
}

export async function fetchText(world: World, address: string, file: string, signal?: AbortSignal): Promise<string> {
  const chunks: Uint8Array[] = [];
  let length = 0;
  for await (const chunk of fetchChunks(world, address, file, signal)) {
    chunks.push(chunk);
    length += chunk.length;
    if (length > manifestBytesMax) throw tiupErrors.damaged([file, `it is larger than ${manifestBytesMax} bytes`]);
  }
  return Buffer.concat(chunks).toString("utf8");
}

/** Uses `fetch` rather than the World's sockets, because web servers need redirects, the system's certificates and proxies. */
async function* download(world: World, url: URL, signal?: AbortSignal): AsyncGenerator<Uint8Array> {
  const stop = new AbortController();
  const watch = () => world.clock.timer(silenceMsMax, () => stop.abort(new Error(`no data for ${silenceMsMax / 1000} s`)));
  const login = Buffer.from(decodeURIComponent(`${url.username}:${url.password}`)).toString("base64");
  let timer = watch();
  try {
    const response = await fetch(url.origin + url.pathname, {
      headers: url.username === "" ? {} : { authorization: `Basic ${login}` },
      signal: signal === undefined ? stop.signal : AbortSignal.any([signal, stop.signal]),
    });
    if (!response.ok) throw new Error(`HTTP status ${response.status}`);
    for await (const chunk of response.body ?? []) {
      timer.cancel();
      yield chunk;
      timer = watch();
    }
  } finally {
    timer.cancel();
    stop.abort();
  }
}
