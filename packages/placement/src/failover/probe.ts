/** Finds out who is alive. An open port counts: a frozen process may wake up at any moment. */
import type { World } from "@skein/base";
import { type Sides, storeName } from "./core/plan.ts";
import type { RosterMember } from "./core/roster.ts";
import { failoverErrors } from "./errors.ts";

const connectMsMax = 2000;

/** Throws unless everything that is given up is silent and every surviving store answers. */
export async function checkSides(world: World, sides: Sides, lostMembers: readonly RosterMember[]): Promise<void> {
  const lost = [
    ...sides.lost.map((store) => ({ name: storeName(store), addresses: [store.address] })),
    ...lostMembers.map(({ name, client_urls, peer_urls }) => ({ name: `pd-server ${name}`, addresses: [...client_urls, ...peer_urls] })),
  ];
  const [isLostOpen, isSurvivorOpen] = await Promise.all([
    Promise.all(lost.map(({ addresses }) => isAnyOpen(world, addresses))),
    Promise.all(sides.surviving.map(({ address }) => isAnyOpen(world, [address]))),
  ]);
  const alive = lost.filter((_, at) => isLostOpen[at]);
  if (alive.length > 0) throw failoverErrors.stillAlive([alive.map(({ name }) => name).join(", ")]);
  const down = sides.surviving.filter((_, at) => !isSurvivorOpen[at]);
  if (down.length > 0) throw failoverErrors.survivorsDown([down.map(storeName).join(", "), down.map(({ id }) => id).join()]);
}

function isAnyOpen(world: World, addresses: readonly string[]): Promise<boolean> {
  const connect = async (address: string) => {
    // With a scheme of its own, URL keeps ports 80 and 443.
    const { hostname, port } = new URL(address.replace(/^(\w+:\/\/)?/, "tcp://"));
    (await world.network.connect({ host: hostname.replace(/^\[|\]$/g, ""), port: Number(port), timeoutMs: connectMsMax })).destroy();
    return true;
  };
  return Promise.any(addresses.map(connect)).catch(() => false);
}
