/**
 * The state saved in a playground's data folder, from which the next run resumes. It includes addresses, because placement drivers identify
 * each other by them.
 */
import { planTopology, type StorePlan, sqlServersMax, type Topology, TopologyError, type TopologyFlags } from "./topology.ts";

export interface KeptAddresses {
  /** `198.18.61`, when each process had a network of its own. */
  readonly subnet: string | null;
  /** On loopback: `pd-1 2379` → the port used instead of the standard one. */
  readonly ports: ReadonlyMap<string, number>;
}

export interface SavedPlayground {
  readonly topology: Topology;
  readonly sqlServers: number;
  readonly addresses: KeptAddresses;
}

export const noAddresses: KeptAddresses = { subnet: null, ports: new Map() };

export function savedText({ topology, sqlServers, addresses }: SavedPlayground): string {
  const stores = topology.stores.map(({ name, labels }) => ({ name, labels: Object.fromEntries(labels) }));
  const ports = Object.fromEntries(addresses.ports);
  return `${JSON.stringify({ pds: topology.pds.length, stores, sqlServers, subnet: addresses.subnet, ports }, null, 2)}\n`;
}

/** Null if the text is invalid. */
export function parseSaved(text: string): SavedPlayground | null {
  try {
    const {
      pds,
      stores,
      sqlServers = 0,
      subnet,
      ports,
    } = JSON.parse(text) as {
      pds: number;
      stores: { labels: Record<string, string> }[];
      sqlServers?: number;
      subnet: string | null;
      ports: Record<string, number>;
    };
    if (!Number.isInteger(sqlServers) || sqlServers < 0 || sqlServers > sqlServersMax) return null;
    if (subnet !== null && !/^198\.1[89]\.\d{1,3}$/.test(subnet)) return null;
    const kept = new Map(Object.entries(ports));
    if (![...kept.values()].every((port) => Number.isInteger(port) && port > 0 && port < 65_536)) return null;
    const { pds: names, stores: plain } = planTopology({ pds, stores: stores.length, labels: [] });
    const known = plain.map(({ name }, i): StorePlan => ({ name, labels: new Map(Object.entries(stores[i]?.labels ?? {})) }));
    return { topology: { pds: names, stores: known }, sqlServers, addresses: { subnet, ports: kept } };
  } catch {
    return null;
  }
}

/**
 * The topology for a reused folder. Omitted flags keep their saved values; stores can be added but not removed.
 *
 * @throws TopologyError if the flags conflict with the saved topology
 */
export function planAgain(saved: Topology, flags: Omit<TopologyFlags, "pds"> & { readonly pds?: number }): Topology {
  const pds = flags.pds ?? saved.pds.length;
  if (pds !== saved.pds.length)
    throw new TopologyError(`the data folder was created for ${saved.pds.length} pd-servers, but --pd is ${pds}`);
  const isSameCount = flags.stores === undefined && flags.zones === undefined;
  const plan = planTopology({ ...flags, pds, ...(isSameCount ? { stores: saved.stores.length } : {}) });
  if (plan.stores.length < saved.stores.length)
    throw new TopologyError(`the data folder has ${saved.stores.length} stores: start at least that many, not ${plan.stores.length}`);
  return {
    pds: plan.pds,
    stores: plan.stores.map(({ name, labels }, i) => ({ name, labels: new Map([...(saved.stores[i]?.labels ?? []), ...labels]) })),
  };
}
