/**
 * A store's process:
 *
 *   data folder ─ engine, Raft log ─ region peers ─┬─ transactions, raw ─ tikvpb.Tikv, deadlock, health ─┐
 *   placement driver ── client ── link ────────────┤                                                     ├ --addr
 *   other stores ────── frames over TCP ───────────┴─────────────────────────────────────────────────────┘
 *                                                                         status pages                     --status-addr
 *
 * Started from below, stopped from above; before it stops it hands its leaders over.
 */
import { TaskGroup, type World } from "@skein/base";
import { createPdClient, type PdClient } from "@skein/kvproto/client";
import { createServer, outgoingTls, type ServerTls } from "@skein/rpc";
import { cachedScans } from "../pushdown/cached-scans.ts";
import { ScanThread } from "../pushdown/scan-thread.ts";
import { createPdLink } from "../raftstore/pd-link.ts";
import { RaftStore } from "../raftstore/raft-store.ts";
import { AddressBook } from "../raftstore/transport/address-book.ts";
import { createTcpTransport, peerPrefix, type TcpTransport } from "../raftstore/transport/tcp-transport.ts";
import { RawKv } from "../raw/raw-kv.ts";
import { limitLargeReads } from "../service/large-reads.ts";
import { createTikvServices } from "../service/tikv-service.ts";
import { ConcurrencyManager } from "../txn/concurrency.ts";
import { LeaderDetector } from "../txn/deadlock.ts";
import { Transactions } from "../txn/transactions.ts";
import { startBackgroundJobs } from "./background-jobs.ts";
import { type ServerConfig, splitAddress } from "./config.ts";
import { explainDenied, openDataDir } from "./data-dir.ts";
import { connectDetector } from "./detector-line.ts";
import { retryingLink, retryWhileUnavailable } from "./joining.ts";
import { handOver } from "./leaders.ts";
import { metricsOf, type ProcessFacts, statusPagesOf } from "./monitoring.ts";
import { raftOptionsOf } from "./raft-options.ts";
import { createRegistration, spaceOf } from "./registration.ts";
import { startStatusServer } from "./status-server.ts";
import type { StoreParts } from "./store-parts.ts";

export interface TikvServer {
  readonly port: number;
  /** 0: there are no status pages. */
  readonly statusPort: number;
  readonly storeId: number;
  /** Rejects when the store cannot continue; else never settles. */
  readonly ended: Promise<void>;
  /** Transfers leaders, finishes running requests, and stops. */
  close(): Promise<void>;
}

const graceMs = 500;
const retryMs = 200;

/** Rejects with a coded error when it cannot start; nothing is left running then. */
export async function startTikvServer(
  world: World,
  config: ServerConfig,
  options: { readonly tls: ServerTls | null; readonly facts: ProcessFacts; readonly scanThreadEntry?: URL | undefined },
): Promise<TikvServer> {
  const { log } = world;
  for (const warning of config.warnings) log.warn(warning);
  const tls = options.tls ?? undefined;
  const outgoing = outgoingTls(tls);
  const withTls = outgoing === undefined ? {} : { tls: outgoing };
  const startTimeS = Math.floor(world.clock.nowMs() / 1000);
  const listen = splitAddress(config.addr) as { host: string; port: number };
  const { promise: ended, reject: end } = Promise.withResolvers<void>();
  ended.catch(() => {}); // callers that await it get the error
  await using stack = new AsyncDisposableStack();

  const folder = stack.use(
    await openDataDir(world, {
      path: config.dataDir,
      enableTtl: config.enableTtl,
      cacheBytes: config.integer("storage.block-cache.capacity"),
      pageCacheBytes: config.integer("storage.page-cache.capacity"),
      repairDamage: config.flag("storage.repair-damaged-data"),
      trustsCopy: config.flag("storage.accept-older-data"),
    }),
  );
  const pd = stack.adopt(createPdClient(world, { endpoints: config.pdEndpoints, ...withTls }), (each) => each.close());
  const ending = new AbortController();
  stack.defer(() => ending.abort(new DOMException("the store is closing", "AbortError")));

  let ports = { client: 0, status: 0 };
  const tries = config.integer("pd.retry-max-count");
  const pauseMs = config.integer("pd.retry-interval");
  const retry = retryWhileUnavailable(world, {
    ms: tries < 0 ? Number.POSITIVE_INFINITY : tries * pauseMs,
    pauseMs,
    signal: ending.signal,
  });
  const registration = createRegistration(world, {
    config,
    engine: folder.engine,
    pd,
    retry,
    startTimeS,
    ports: () => ports,
    ...withTls,
    signal: ending.signal,
  });

  // ── region peers, which start once everything that depends on them is ready ──
  const link = stack.use(createPdLink(pd, { store: registration.metaOf, space: () => spaceOf(world, config, folder.engine) }));
  const addresses = stack.use(
    new AddressBook(world, {
      engine: folder.engine,
      ask: (storeId) => link.storeAddress(storeId),
      moved: (storeId) => transport.reconnect(storeId),
    }),
  );
  const transport: TcpTransport = createTcpTransport(world, { resolve: (storeId) => addresses.resolve(storeId), ...withTls });
  const store: RaftStore = stack.use(
    new RaftStore(world, {
      engine: folder.engine,
      folder: folder.raftFolder,
      pd: retryingLink(link, retry),
      transport,
      options: raftOptionsOf(config),
      repairDamagedLog: config.flag("raftstore.repair-damaged-log"),
      damagedSpans: folder.damaged,
      confirmCopy: folder.confirmCopy,
      onFatal: (error) => end(error),
    }),
  );

  // ── transactions ──
  let phase: "serving" | "it starts" | "starting; waiting for a placement driver" | "it ends" = "it starts";
  const concurrency = new ConcurrencyManager();
  const detector = stack.adopt(
    new LeaderDetector({ clock: world.clock, connect: connectDetector(world, { pd, storeId: () => store.storeId, ...withTls }) }),
    (each) => each.close(),
  );
  store.onLead(detector.began);
  const kv = limitLargeReads(store);
  const transactions = new Transactions({
    kv,
    clock: world.clock,
    detector,
    concurrency,
    timestamp: (signal) => freshTimestamp(world, pd, signal),
    signal: ending.signal,
    waitForLockMsMax: config.integer("pessimistic-txn.wait-for-lock-timeout"),
    wakeDelayMs: config.integer("pessimistic-txn.wake-up-delay-duration"),
  });
  const raw = new RawKv({ kv, leads: transactions.leads, clock: world.clock, enableTtl: config.enableTtl });
  const { scanThreadEntry: entry } = options;
  const scanThread = entry && stack.use(new ScanThread(world, { entry, engineFolder: folder.engineFolder }));
  const runScan = scanThread && cachedScans(scanThread.run, folder.pages, folder.engine);
  const notServing = () => (phase === "serving" ? null : phase);
  const parts: StoreParts = { config, folder, pd, store, concurrency, detector, transactions, raw, notServing, end };
  const metrics = metricsOf(world, parts, options.facts, startTimeS);

  // ── ports ──
  const access = {
    tls,
    allowedCommonNames: config.tls?.allowedCommonNames,
    isTrustedNetwork: config.flag("security.trusted-network"),
    addresses: [config.advertiseAddr, config.advertiseStatusAddr],
  };
  const server = await createServer(world, {
    host: listen.host,
    port: listen.port,
    access,
    // A firewall knows one port, and the rules for certificates are the same for clients and stores.
    prefixed: { prefix: peerPrefix, onConnection: (connection) => transport.accept(connection) },
    limits: {
      connectionsMax: config.integer("server.connections-max"),
      messageBytesMax: config.integer("server.max-grpc-send-msg-len"),
      callsPerConnectionMax: config.integer("server.grpc-concurrent-stream"),
    },
    services: createTikvServices(world, {
      kv,
      transactions,
      raw,
      runScan,
      log,
      clock: world.clock,
      storeId: () => store.storeId,
      split: (regionId, keys) => store.split(regionId, keys),
      detector,
      isServing: () => phase === "serving",
      observe: (command, seconds, isFailed) => metrics.observe(command, seconds, isFailed),
    }),
  });
  stack.defer(() => server.close());
  const statusListen = config.statusAddr === "" ? null : (splitAddress(config.statusAddr) as { host: string; port: number });
  const status =
    statusListen === null
      ? null
      : stack.use(await startStatusServer(world, { ...statusListen, access, pages: statusPagesOf(world, parts, metrics) }));
  ports = { client: server.port, status: status?.port ?? 0 };

  phase = "starting; waiting for a placement driver";
  const clusterId = await retry(() => link.clusterId());
  await registration.claim(clusterId);
  phase = "it starts";
  await store.open().catch((error: unknown) => {
    throw explainDenied(config.dataDir, error);
  });
  if (folder.damaged.length > 0) await folder.damageIsDealtWith();
  await registration.register(store.storeId);
  phase = "serving";
  log.info("the store serves", { store: store.storeId, addr: config.addr, cluster: clusterId });

  const background = stack.use(new TaskGroup(ending.signal));
  background.spawn((signal) => registration.keep(store, end, signal));
  startBackgroundJobs(world, parts, background);

  const owned = stack.move();
  let closing: Promise<void> | null = null;
  return {
    port: server.port,
    statusPort: status?.port ?? 0,
    storeId: store.storeId,
    ended,
    close: () =>
      (closing ??= (async () => {
        phase = "it ends";
        if (!store.isClosed) await handOver(world, store);
        await server.close(graceMs);
        // Calls that wait for a placement driver that is away would hold up the end.
        pd.close();
        await owned.disposeAsync();
      })()),
  };
}

/** Asks until it is answered; rejects when the signal aborts. */
async function freshTimestamp(world: World, pd: PdClient, signal: AbortSignal): Promise<bigint> {
  for (;;) {
    signal.throwIfAborted();
    try {
      return await pd.tso();
    } catch (error) {
      if (signal.aborted) throw error;
      world.log.warn("no timestamp from the placement driver yet", { error });
      await world.clock.sleep(retryMs, signal);
    }
  }
}
