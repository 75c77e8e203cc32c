import type { World } from "./world.ts";

/** Below Linux's ephemeral range (32768 and up), where an outgoing connection could take the port before it is used. */
const lowest = 15_000;
const highest = 32_000;
const triesMax = 200;

/** A port looks free until its server has started, so none is handed out twice. */
const handedOut = new Set<number>();
/** Counting up from a random start meets another process's ports far less often than drawing each at random. */
let lastPort: number | null = null;

/** A loopback port that is not `reserved` and was free a moment ago; another process may take it before it is used. */
export async function freePort(world: World, reserved: readonly number[] = []): Promise<number> {
  for (let tries = 0; tries < triesMax; tries++) {
    lastPort ??= world.random.between(lowest, highest);
    const port = lastPort < highest ? lastPort + 1 : lowest;
    lastPort = port;
    const isNew = !reserved.includes(port) && !handedOut.has(port);
    handedOut.add(port);
    if (isNew && (await isPortFree(world, port))) return port;
    // Counting on past another process's ports would lead to the very one that it takes next.
    lastPort = null;
  }
  const listener = await world.network.listen({ host: "127.0.0.1", port: 0 }, (stream) => stream.destroy());
  await listener.close();
  return listener.port;
}

export function freePorts(world: World, count: number): Promise<number[]> {
  return Promise.all(Array.from({ length: count }, () => freePort(world)));
}

/** Whether a port of the loopback can be listened on at this moment. */
export async function isPortFree(world: World, port: number): Promise<boolean> {
  try {
    const listener = await world.network.listen({ host: "127.0.0.1", port }, (stream) => stream.destroy());
    await listener.close();
    return true;
  } catch {
    return false; // in use, or listening is impossible here, which `freePort` reports on its last attempt
  }
}
