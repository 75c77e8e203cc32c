/**
 * The master process: a metadata store, one port for all, and a campaign for the lead that never ends while the process runs.
 *
 *   store:  alone → embedded in `data-dir`; several masters → a supervised etcd of each (peer-urls)
 *   port:   gRPC pb.Master · gRPC etcd v3 (what workers use as metadata store) · HTTP
 *   lead:   campaign ─▶ load, repair ─▶ serve ─▶ lost, evicted or broken ─▶ campaign …
 *
 * A follower forwards what it is asked to the leader.
 */

import { isAbort, type Logger, TaskGroup, unlessAborted, type World } from "@skein/base";
import {
  campaign,
  electionLeader,
  etcdServices,
  type Leadership,
  type MemberStore,
  type Metastore,
  openMemberStore,
  openSession,
  type Session,
  textOf,
} from "@skein/metastore";
import {
  createRpcClient,
  createServer,
  isRpcError,
  type Message,
  neverReached,
  outgoingTls,
  RpcError,
  type RpcServer,
  type ServerTls,
} from "@skein/rpc";
import { createPasswordCipher, readSecretKey } from "../config/crypto.ts";
import type { MasterConfig } from "../config/process-config.ts";
import { dmErrors } from "../errors.ts";
import { createMasterHttp } from "../openapi/http.ts";
import { V1Import } from "../v1-import/v1-import.ts";
import { releaseVersion } from "../version.ts";
import { encode, type LeaderValue, prefixes } from "../wire/keys.ts";
import { masterWire } from "../wire/wire.ts";
import { asOverWire } from "./as-over-wire.ts";
import { withLastKnown } from "./last-known.ts";
import { type Leader, startLeader } from "./leader.ts";
import { createMasterService } from "./master-service.ts";
import { createMasterMetrics } from "./metrics.ts";
import { splitAddress } from "./probe.ts";
import type { MasterMethod, MasterParts, MasterService, ServiceContext } from "./service-context.ts";
import { withdrawStaleCandidacies } from "./stale-candidacies.ts";
import { unseatLostLeaders } from "./unseat-leader.ts";
import { createWorkerClients, type WorkerClients } from "./worker-client.ts";

export interface MasterOptions {
  readonly config: MasterConfig;
  readonly tls?: ServerTls;
  readonly versionText: string;
  readonly parts: MasterParts;
}

export interface Master {
  readonly port: number;
  readonly service: MasterService;
  /** Whether this master leads and serves. */
  readonly isLeader: boolean;
  /** Rejects when the process cannot continue. */
  readonly ended: Promise<void>;
  close(): Promise<void>;
}

/** The session of a campaigner; a dead leader is replaced after at most this. */
const leaderTtlSeconds = 10;
/** Time allowed for resigning cleanly at shutdown. */
const endMs = 1000;
/** How long an eviction waits for the leader's end. */
const evictMs = 1000;
/** How long a request waits for a leader that is starting: it probes its workers first. */
const leaderStartMs = 5000;
/** How long a request waits for a new leader. */
const newLeaderMs = 10_000;
const newLeaderPauseMs = 100;

export async function startMaster(world: World, options: MasterOptions): Promise<Master> {
  const master = new MasterProcess(world, options);
  try {
    await master.open();
  } catch (error) {
    await master.close();
    throw error;
  }
  return master;
}

class MasterProcess implements Master {
  readonly ended: Promise<void>;
  readonly #world: World;
  readonly #options: MasterOptions;
  readonly #log: Logger;
  /** For calls to workers and other masters. */
  readonly #tls: { readonly tls?: ServerTls };
  readonly #group = new TaskGroup();
  readonly #settle: { readonly resolve: () => void; readonly reject: (error: unknown) => void };
  #store: MemberStore | null = null;
  #server: RpcServer | null = null;
  #service: MasterService | null = null;
  #workers: WorkerClients | null = null;
  #leader: Leader | null = null;
  #v1Import: V1Import | null = null;
  #isEvicted = false;
  /** A campaign or the resulting term is still running. */
  #isInRound = false;
  #leaderStarts = 0;
  /** Ends the present campaign or lead. */
  #round = new AbortController();
  /** Wakes those who wait for the lead to change. */
  #changed = Promise.withResolvers<void>();

  constructor(world: World, options: MasterOptions) {
    this.#world = world;
    this.#options = options;
    const tls = outgoingTls(options.tls);
    this.#tls = tls === undefined ? {} : { tls };
    this.#log = world.log.with({ component: "master", name: options.config.name });
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    this.ended = promise;
    this.#settle = { resolve, reject };
  }

  get port(): number {
    return this.#server?.port ?? 0;
  }

  get service(): MasterService {
    if (this.#service === null) throw dmErrors.schedulerNotStarted([]);
    return this.#service;
  }

  get isLeader(): boolean {
    return this.#leader !== null;
  }

  async open(): Promise<void> {
    const { config, tls, parts } = this.#options;
    const secretKey = config.secretKeyPath === "" ? null : await readSecretKey(this.#world.disk, config.secretKeyPath);
    const store = await openStore(this.#world, config, tls);
    this.#store = store;
    // This process has the file to itself, so any earlier candidate is dead and its lease can be ignored.
    if (store.cluster === null) await store.store.delete({ prefix: prefixes.leader });
    const workers = createWorkerClients(this.#world, {
      timeoutMs: config.rpcTimeoutMs,
      callsMax: config.rpcRateBurst * config.sourcesPerWorkerMax,
      ...this.#tls,
    });
    this.#workers = workers;
    const cipher = createPasswordCipher(secretKey, (length) => this.#world.random.bytes(length));
    if (config.v1SourcesPath !== "")
      this.#v1Import = new V1Import({ world: this.#world, store: store.store, workers, cipher, secretKey }, config.v1SourcesPath);
    const context: ServiceContext = {
      world: this.#world,
      name: config.name,
      advertiseAddr: config.advertiseAddr,
      peerUrls: config.advertisePeerUrls.split(","),
      configToml: config.toml,
      store: store.store,
      cluster: store.cluster,
      workers,
      cipher,
      secretKey,
      parts,
      leader: () => this.#leaderInTime(),
      notice: () => this.#v1Import?.notice ?? "",
      evict: (isEvicted) => this.#evict(isEvicted),
      masterConfigAt: async (url, signal) => {
        using client = createRpcClient(this.#world, url, this.#tls);
        return String((await client.call(masterWire, "GetMasterCfg", {}, { signal }))["cfg"]);
      },
      ...this.#tls,
    };
    const own = createMasterService(context);
    this.#service = withLastKnown(this.#forwarding(own), context);
    const http = createMasterHttp({
      world: this.#world,
      service: asOverWire(this.#service),
      store: store.store,
      decrypt: (text) => cipher.decrypt(text),
      removeMeta: parts.removeMeta,
      isOpenApiEnabled: config.openapi,
      version: releaseVersion,
    });
    const metrics = createMasterMetrics({
      leader: () => this.#leader,
      leaderStarts: () => this.#leaderStarts,
      locks: () => own.ShowDDLLocks({}),
    });
    const { host, port } = splitAddress(config.masterAddr);
    this.#server = await createServer(this.#world, {
      host: host === "" ? "0.0.0.0" : host,
      port,
      access: {
        tls,
        allowedCommonNames: config.tls?.certAllowedCn,
        isTrustedNetwork: config.isTrustedNetwork,
        addresses: [config.masterAddr, config.advertiseAddr],
      },
      services: [
        {
          service: masterWire,
          unary: Object.fromEntries(
            Object.entries(this.#service).map(([method, handle]) => [
              method,
              async (request: Message, { signal }: { readonly signal: AbortSignal }) => {
                try {
                  return await handle(request, signal);
                } catch (error) {
                  // Clients print the text of a status as it is.
                  if (dmErrors.notLeader.is(error)) throw new RpcError("unknown", error.message, error);
                  throw error;
                }
              },
            ]),
          ),
        },
        ...etcdServices(this.#world, store.store, { name: config.name, clientUrls: [clientUrl(config, tls)], cluster: store.cluster }),
      ],
      http: (request, response) => {
        const path = (request.url ?? "/").split("?")[0] ?? "/";
        void metrics.answerHttp(path, this.#options.versionText).then(
          (answer) => {
            if (answer === null) return http(request, response);
            response.writeHead(answer.status, { "content-type": answer.type });
            response.end(answer.body);
          },
          () => response.destroy(),
        );
      },
    });
    this.#log.info("master listens", { addr: config.masterAddr, advertise: config.advertiseAddr, port: this.#server.port });
    this.#group.spawn((signal) => this.#campaignOn(store.store, signal));
    void this.#group.join().then(
      () => this.#settle.resolve(),
      (error: unknown) => (isAbort(error) ? this.#settle.resolve() : this.#settle.reject(error)),
    );
  }

  async close(): Promise<void> {
    if (this.#server !== null) this.#log.info("master stops");
    this.#group.abort(new DOMException("the master is closed", "AbortError"));
    const ended = this.#group[Symbol.asyncDispose]();
    const patience = new AbortController();
    await Promise.race([ended, this.#world.clock.sleep(endMs, patience.signal).catch(() => {})]);
    patience.abort();
    await this.#server?.close(500);
    this.#workers?.[Symbol.dispose]();
    // A store without a quorum never answers. Closing it releases its callers.
    await this.#store?.close();
    await ended;
    if (this.#server !== null) this.#log.info("master stopped");
  }

  async #campaignOn(store: Metastore, signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      if (this.#isEvicted) {
        await Promise.race([this.#changed.promise, aborted(signal)]);
        continue;
      }
      const round = new AbortController();
      this.#round = round;
      this.#isInRound = true;
      const both = AbortSignal.any([signal, round.signal]);
      try {
        await using session = await openSession(this.#world, store, { ttlSeconds: leaderTtlSeconds, log: this.#log, signal: both });
        const leadership = await this.#campaign(store, session, both);
        this.#log.info("became leader", { key: leadership.key });
        const lost = AbortSignal.any([both, leadership.lost]);
        {
          await using leader = await startLeader(
            {
              world: this.#world,
              store,
              leadership,
              sourcesPerWorkerMax: this.#options.config.sourcesPerWorkerMax,
              log: this.#world.log,
              onBroken: (error) => {
                this.#log.error("the leader cannot continue; restarting it", { error });
                round.abort(new DOMException("the leader is broken", "AbortError"));
              },
              ...this.#tls,
            },
            lost,
          );
          this.#leaderStarts++;
          this.#setLeader(leader);
          if (this.#v1Import !== null) await unlessAborted(this.#v1Import.run(leader, lost), lost);
          await aborted(lost).catch(() => {});
          this.#setLeader(null);
        }
        this.#log.info("no longer leader");
      } catch (error) {
        this.#setLeader(null);
        if (signal.aborted) throw error;
        if (!isAbort(error)) this.#log.warn("campaign failed, trying again", { error });
      } finally {
        this.#isInRound = false;
        this.#wake();
      }
      if (!signal.aborted) await this.#world.clock.sleep(200, signal);
    }
  }

  async #campaign(store: Metastore, session: Session, signal: AbortSignal): Promise<Leadership> {
    const { config } = this.#options;
    await using watching = new TaskGroup(signal);
    if (this.#store?.cluster != null) {
      const options = { world: this.#world, store, ownAddr: config.advertiseAddr, log: this.#log, ...this.#tls };
      watching.spawn((own) => unseatLostLeaders(options, own));
    }
    const own = { id: config.name, addr: config.advertiseAddr };
    await unlessAborted(withdrawStaleCandidacies(store, own), signal);
    const value = encode.leader(own);
    return await campaign(store, session, { prefix: prefixes.leader, value, signal });
  }

  #setLeader(leader: Leader | null): void {
    this.#leader = leader;
    this.#wake();
  }

  #wake(): void {
    this.#changed.resolve();
    this.#changed = Promise.withResolvers<void>();
  }

  async #evict(isEvicted: boolean): Promise<void> {
    this.#isEvicted = isEvicted;
    this.#log.info(isEvicted ? "this master stops campaigning" : "this master campaigns again");
    if (isEvicted) this.#round.abort(new DOMException("the master is evicted", "AbortError"));
    this.#wake();
    // The caller sees the change: the key of an evicted master is gone when it is answered.
    if (isEvicted) await this.#until(() => !this.#isInRound, evictMs);
  }

  async #leaderInTime(): Promise<Leader> {
    await this.#until(() => this.#leader !== null, leaderStartMs);
    if (this.#leader === null) throw dmErrors.schedulerNotStarted([]);
    return this.#leader;
  }

  async #until(holds: () => boolean, limitMs: number): Promise<void> {
    const limit = new AbortController();
    const timer = this.#world.clock.timer(limitMs, () => limit.abort(), { keepAlive: true });
    while (!holds() && !limit.signal.aborted) await Promise.race([this.#changed.promise, aborted(limit.signal).catch(() => {})]);
    timer.cancel();
  }

  /** Everything but what a master answers for itself goes to the leader. */
  #forwarding(own: MasterService): MasterService {
    const local: ReadonlySet<string> = new Set<MasterMethod>(["OperateLeader", "GetMasterCfg", "Encrypt"]);
    const forward = async (method: MasterMethod, request: Message, signal?: AbortSignal): Promise<Message> => {
      if (local.has(method) || this.#leader !== null) return own[method](request, signal);
      const endMs = this.#world.clock.monotonicMs() + newLeaderMs;
      for (;;) {
        const addr = await this.#leaderAddress(endMs);
        const isOwn = addr === this.#options.config.advertiseAddr;
        if (addr === null || (isOwn && this.#isEvicted)) throw dmErrors.notLeader([]);
        if (isOwn) return own[method](request, signal);
        using client = createRpcClient(this.#world, addr, this.#tls);
        try {
          return await client.call(masterWire, method, request, { deadlineMs: 600_000, ...(signal === undefined ? {} : { signal }) });
        } catch (error) {
          // The leader has died; a successor will be elected shortly.
          if (!isRpcError(error) || !neverReached(error) || this.#world.clock.monotonicMs() >= endMs) throw error;
          await this.#world.clock.sleep(newLeaderPauseMs, signal);
        }
      }
    };
    return Object.fromEntries(
      (Object.keys(own) as MasterMethod[]).map((method) => [
        method,
        (request: Message, signal?: AbortSignal) => forward(method, request, signal),
      ]),
    ) as unknown as MasterService;
  }

  /** The leader's address; waits while one is being elected. */
  async #leaderAddress(endMs: number): Promise<string | null> {
    const store = this.#store?.store;
    if (store === undefined) return null;
    for (;;) {
      const item = await electionLeader(store, prefixes.leader);
      if (item !== null) return (JSON.parse(textOf(item)) as LeaderValue).addr;
      if (this.#isEvicted || this.#world.clock.monotonicMs() >= endMs) return null;
      await this.#world.clock.sleep(newLeaderPauseMs);
    }
  }
}

/** Rejects when the signal aborts. */
function aborted(signal: AbortSignal): Promise<never> {
  return new Promise((_resolve, reject) => {
    if (signal.aborted) return reject(signal.reason as Error);
    signal.addEventListener("abort", () => reject(signal.reason as Error), { once: true });
  });
}

function openStore(world: World, config: MasterConfig, tls: ServerTls | undefined): Promise<MemberStore> {
  return openMemberStore(world, {
    name: config.name,
    dataDir: config.dataDir,
    initialCluster: config.initialCluster,
    initialClusterState: config.initialClusterState,
    join: config.join,
    peerUrls: config.peerUrls.split(","),
    advertisePeerUrls: config.advertisePeerUrls.split(","),
    advertiseClientUrls: [clientUrl(config, tls)],
    operationsMax: config.maxTxnOps,
    requestBytesMax: config.maxRequestBytes,
    tls: tls === undefined || config.tls === null ? null : { files: tls, ...config.tls },
    allowedCommonNames: config.tls?.certAllowedCn ?? [],
    isTrustedNetwork: config.isTrustedNetwork,
    flags: {
      "auto-compaction-mode": config.autoCompactionMode,
      "auto-compaction-retention": config.autoCompactionRetention,
      "quota-backend-bytes": String(config.quotaBackendBytes),
    },
    errors: {
      startFailed: (cause) => dmErrors.startEtcd([], cause),
      joinFailed: (problem, cause) => dmErrors.joinEtcd([problem], cause),
      takenText: `missing data or joining a duplicate member ${config.name}`,
      unfinishedText: "there is a member that has not joined successfully, continue the join or remove it",
    },
  });
}

function clientUrl(config: MasterConfig, tls: ServerTls | undefined): string {
  return `${outgoingTls(tls) === undefined ? "http" : "https"}://${config.advertiseAddr}`;
}
