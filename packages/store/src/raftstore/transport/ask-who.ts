/** Asks which store serves at an address, as a store that starts must know whether its own address is another process's. */
import { type TlsFiles, timeLimit, type World } from "@skein/base";
import { connectionKinds, connectPeer } from "./tcp-transport.ts";

/** Longer than a running process needs to respond; after this, the address counts as unreachable. */
const answerMsMax = 2_000;

/** Null if no store responds. A store stays silent until it is serving, so it cannot detect itself during startup. */
export async function askWho(
  world: World,
  { address, clusterId, tls }: { readonly address: string; readonly clusterId: bigint; readonly tls?: TlsFiles },
): Promise<number | null> {
  using limit = timeLimit(world.clock, answerMsMax, [], () => new Error(`${address} does not answer`));
  const { signal } = limit;
  const identity = { clusterId, storeId: 0 };
  try {
    const stream = await connectPeer(world, {
      address,
      kind: connectionKinds.who,
      identity,
      signal,
      ...(tls === undefined ? {} : { tls }),
    });
    const stop = () => stream.destroy();
    signal.addEventListener("abort", stop, { once: true });
    const parts: Buffer[] = [];
    for await (const part of stream) parts.push(part as Buffer);
    const answer = Buffer.concat(parts);
    return answer.length === 8 ? Number(answer.readBigUInt64LE()) : null;
  } catch {
    return null; // whatever is listening is not a store of this cluster
  }
}
