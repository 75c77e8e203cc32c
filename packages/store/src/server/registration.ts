/** A store's registration with the placement driver, and its claim to its store id. */
import type { TlsFiles, World } from "@skein/base";
import type { StoreMeta } from "@skein/kvproto";
import type { PdClient } from "@skein/kvproto/client";
import type { Engine } from "../engine/engine.ts";
import { FolderAge } from "../raftstore/inputs/folder-age.ts";
import { identIn } from "../raftstore/inputs/founding.ts";
import { explainTombstone } from "../raftstore/pd-link.ts";
import type { RaftStore } from "../raftstore/raft-store.ts";
import { askWho } from "../raftstore/transport/ask-who.ts";
import type { ServerConfig } from "./config.ts";
import { type Claimed, claimStore, keepClaim, type Retry } from "./joining.ts";
import { storeVersion } from "./version.ts";

export interface RegistrationOptions {
  readonly config: ServerConfig;
  readonly engine: Engine;
  readonly pd: PdClient;
  readonly retry: Retry;
  readonly startTimeS: number;
  /** The ports that the store listens on; 0 until it does. */
  readonly ports: () => { readonly client: number; readonly status: number };
  readonly tls?: TlsFiles;
  readonly signal: AbortSignal;
}

export interface Registration {
  readonly metaOf: (storeId: number) => StoreMeta;
  /** Before the regions are opened: rejects when another process runs as this store. */
  claim(clusterId: bigint): Promise<void>;
  /** After the regions are opened. */
  register(storeId: number): Promise<void>;
  /** Renews the claim until the signal aborts, and calls `end` when it is lost. */
  keep(store: Pick<RaftStore, "storeId" | "hasRoom">, end: (error: Error) => void, signal: AbortSignal): Promise<void>;
}

export function createRegistration(world: World, options: RegistrationOptions): Registration {
  const { config, engine, pd, retry, startTimeS, ports, tls } = options;
  const withTls = tls === undefined ? {} : { tls };
  const age = new FolderAge(engine);
  const heartbeatMs = config.integer("raftstore.pd-store-heartbeat-tick-interval");
  let claimed: Claimed | null = null;
  const metaOf = (storeId: number): StoreMeta => ({
    id: storeId,
    address: withPort(config.advertiseAddr, ports().client),
    peerAddress: withPort(config.advertiseAddr, ports().client),
    statusAddress: ports().status === 0 ? "" : withPort(config.advertiseStatusAddr, ports().status),
    state: "up",
    nodeState: "serving",
    labels: config.labels,
    version: storeVersion,
    gitHash: "",
    deployPath: config.dataDir,
    startTimestampS: startTimeS,
    folderAge: age.now,
    lastHeartbeatMs: 0,
    isPhysicallyDestroyed: false,
  });

  return {
    metaOf,
    async claim(clusterId) {
      const ident = identIn(engine);
      // Another cluster's data is refused when it is opened.
      if (ident === null || ident.clusterId !== clusterId) return;
      const { storeId } = ident;
      const { address } = metaOf(storeId);
      const claim = {
        storeId,
        address,
        heartbeatMs,
        folderAge: age.now,
        mayBeOlder: config.flag("storage.accept-older-data"),
        whoAnswers: () => askWho(world, { address, clusterId, ...withTls }),
      };
      claimed = await claimStore(world, pd, claim, { retry, signal: options.signal });
    },
    async register(storeId) {
      await age.overtake((await claimed?.()) ?? 0);
      await retry(() => pd.putStore(metaOf(storeId))).catch(explainTombstone(storeId));
    },
    keep(store, end, signal) {
      const claim = {
        storeId: store.storeId,
        address: metaOf(store.storeId).address,
        startTimestampS: startTimeS,
        heartbeatMs,
        folderAge: () => age.now,
        growOlder: async (reported: number) => {
          if (store.hasRoom) await age.grow(reported);
          await pd.putStore(metaOf(store.storeId));
        },
      };
      return keepClaim(world, pd, claim, { end, signal });
    },
  };
}

export async function spaceOf(world: World, config: ServerConfig, engine: Engine) {
  const { totalBytes, availableBytes } = await world.disk.freeSpace(config.dataDir);
  const everything = { start: new Uint8Array(0), end: new Uint8Array(0) };
  let usedSize = 0;
  for (const family of ["default", "write", "lock"] as const) usedSize += await engine.approximateSize(family, everything);
  const capacity = config.capacityBytes === 0 ? totalBytes : Math.min(config.capacityBytes, totalBytes);
  return { capacity, usedSize, available: Math.max(0, Math.min(availableBytes, capacity - usedSize)) };
}

const hostOf = (address: string): string => address.slice(0, address.lastIndexOf(":"));

/** A port that the system chose takes the place of 0. */
function withPort(address: string, port: number): string {
  return address.endsWith(":0") ? `${hostOf(address)}:${port}` : address;
}
