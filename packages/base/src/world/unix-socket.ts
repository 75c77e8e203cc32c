import { once } from "node:events";
import { lstat, rm } from "node:fs/promises";
import { connect, createServer } from "node:net";
import type { Duplex } from "node:stream";

/** Replaces the socket that a killed process has left, but no live socket and no other file. Disposal waits for open connections. */
export async function listenOnUnixSocket(path: string, onConnection: (connection: Duplex) => void): Promise<AsyncDisposable> {
  if (await isAbandonedSocket(path)) await rm(path);
  const server = createServer(onConnection).listen({ path });
  await once(server, "listening");
  return server;
}

async function isAbandonedSocket(path: string): Promise<boolean> {
  const facts = await lstat(path).catch(() => null);
  if (facts?.isSocket() !== true) return false;
  const probe = connect({ path });
  try {
    await once(probe, "connect");
    return false;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === "ECONNREFUSED";
  } finally {
    probe.destroy();
  }
}
