import { createSocket } from "node:dgram";
import type { World } from "./world.ts";

/** Below Linux's ephemeral range (32768 and up), where an outgoing connection could take the port before it is used. */
const lowest = 15_000;
const highest = 32_000;
const triesMax = 200;

/** A loopback port that is free and not `reserved`. No caller on this machine gets it again while this process runs. */
export async function freePort(world: World, reserved: readonly number[] = []): Promise<number> {
  for (let tries = 0; tries < triesMax; tries++) {
    const port = world.random.between(lowest, highest);
    if (!reserved.includes(port) && (await claim(port)) && (await isPortFree(world, port))) return port;
  }
  const listener = await world.network.listen({ host: "127.0.0.1", port: 0 }, (stream) => stream.destroy());
  await listener.close();
  return listener.port;
}

/** A TCP port looks free until its server has started, and during a restart. Holding the UDP port of the same number marks it as given out. */
function claim(port: number): Promise<boolean> {
  const socket = createSocket("udp4").unref();
  return new Promise((resolve) => {
    socket.once("error", () => socket.close(() => resolve(false)));
    socket.bind({ address: "127.0.0.1", port, exclusive: true }, () => resolve(true));
  });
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
