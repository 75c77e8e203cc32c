/**
 * The placement driver's process: a metadata store, one port for all, and a campaign for the lead that never ends while it runs.
 *
 *   store:  alone → embedded in `data-dir`; several members → a supervised etcd of each (peer URLs)
 *   port:   gRPC pdpb.PD · gRPC etcd v3 · gRPC health · HTTP/1
 *   lead:   campaign ─▶ read ─▶ serve ─▶ lost, resigned or broken ─▶ campaign …
 */

import { isAbort, type Logger, type LogLevel, TaskGroup, type World } from "@skein/base";
import { withPage } from "@skein/dashboard/page";
import { etcdServices, type MemberStore, type Metastore, metastoreErrors } from "@skein/metastore";
import { outgoingTls, type ServerTls } from "@skein/rpc";
import { withRoster } from "../failover/core/roster.ts";
import { QuorumRecovery } from "../failover/quorum-recovery.ts";
import { releaseVersion } from "../version.ts";
import type { PdComponent } from "./component.ts";
import { type PdConfig, warningsOf } from "./config/process-config.ts";
import { alignEtcdLeader } from "./etcd-leader.ts";
import { processRoutes } from "./http-api.ts";
import { createHttpRouter } from "./http-router.ts";
import { campaignForLead, type Leadership, leaderKey } from "./leadership.ts";
import { type Listeners, listen, withoutQuorum } from "./listeners.ts";
import { callMember, MemberFiles } from "./member-calls.ts";
import { type Member, Members } from "./members.ts";
import { metaServices } from "./meta-services.ts";
import { clusterIdKey, u64Bytes, u64Of } from "./metadata.ts";
import { openMetadata } from "./metadata-store.ts";
import { Pd } from "./pd.ts";
import { pdServices } from "./pd-service.ts";
import { openRegionStorage, type RegionStorage } from "./region-storage.ts";
import { createResourceControl } from "./resource-control.ts";

export interface PdServerOptions {
  readonly config: PdConfig;
  readonly hostname: string;
  readonly deployPath: string;
  readonly tls?: ServerTls;
  /** The components, in the order in which they are consulted. */
  readonly components: readonly PdComponent[];
  /** Set through `/admin/log`, and read by the logger's owner. */
  readonly log: { level: LogLevel };
  readonly residentBytes: () => number;
}

export interface PdServer {
  readonly port: number;
  readonly isLeader: boolean;
  /** Rejects when the process cannot continue. */
  readonly ended: Promise<void>;
  close(): Promise<void>;
}

/** How long a request waits for an election. */
const leaderWaitMs = 1000;
const retryMs = 200;

export async function startPdServer(world: World, options: PdServerOptions): Promise<PdServer> {
  const closing = new AbortController();
  let opening = openProcess(world, options, closing.signal);
  let current = await opening;
  const restartOnRequest = async () => {
    for (await current.ended; current.isRestarting && !closing.signal.aborted; await current.ended) {
      opening = current.close().then(() => openProcess(world, options, closing.signal));
      current = await opening;
    }
  };
  const ended = restartOnRequest();
  ended.catch(() => {});
  return {
    port: current.port,
    get isLeader() {
      return current.isLeader;
    },
    ended,
    close: async () => {
      closing.abort();
      // A restart that failed has closed itself and rejected `ended`.
      await (await opening.catch(() => null))?.close();
    },
  };
}

async function openProcess(world: World, options: PdServerOptions, closing: AbortSignal): Promise<PdProcess> {
  for (;;) {
    const server = new PdProcess(world, options);
    try {
      await server.open(closing);
      return server;
    } catch (error) {
      await server.close();
      if (!server.isRestarting) throw error;
    }
  }
}

/** From opening the metadata to closing it. A quorum recovery ends one and starts the next. */
class PdProcess implements PdServer {
  readonly ended: Promise<void>;
  readonly #world: World;
  readonly #options: PdServerOptions;
  readonly #log: Logger;
  readonly #group = new TaskGroup();
  readonly #settle: { readonly resolve: () => void; readonly reject: (error: unknown) => void };
  readonly #restart = new AbortController();
  #parts: MemberStore | null = null;
  #storage: RegionStorage | null = null;
  #listeners: Listeners | null = null;
  #services: readonly Disposable[] = [];
  #pd: Pd | null = null;
  #files: MemberFiles | null = null;
  #leaderStarts = 0;
  /** Ends the present lead. */
  #round: AbortController | null = null;
  #leadership: Leadership | null = null;

  constructor(world: World, options: PdServerOptions) {
    this.#world = world;
    this.#options = options;
    this.#log = world.log.with({ component: "pd-server", name: options.config.name });
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    this.ended = promise;
    this.#settle = { resolve, reject };
    promise.catch(() => {});
  }

  get port(): number {
    return this.#listeners?.port ?? 0;
  }
  get isLeader(): boolean {
    return this.#pd?.isLeader === true;
  }
  get isRestarting(): boolean {
    return this.#restart.signal.aborted;
  }

  async open(closing: AbortSignal): Promise<void> {
    const { config } = this.#options;
    const tls = outgoingTls(this.#options.tls);
    const world = this.#world;
    for (const warning of warningsOf(config)) this.#log.warn(warning);
    const quorum = new QuorumRecovery(world, config, () => {
      this.#restart.abort();
      this.#settle.resolve();
    });
    const parts = await this.#openMetadata(quorum, AbortSignal.any([closing, this.#restart.signal]));
    this.#parts = parts;
    const clusterId = await clusterIdOf(world, parts.store);
    this.#storage = openRegionStorage(world, `${config.dataDir}/regions.sqlite`);
    // This process has the file to itself, so any earlier leader is dead and its lease can be ignored.
    if (parts.cluster === null) await parts.store.delete({ key: leaderKey(`/pd/${clusterId}`) });
    const pd: Pd = new Pd({
      world,
      store: parts.store,
      clusterId,
      file: config.dynamic,
      storage: this.#storage,
      folder: config.dataDir,
      publishFile: (name, text) => {
        const [stores, timestampMs] = [pd.cluster.stores(), pd.tso.physicalMs];
        void this.#files?.publish(name, (list) => withRoster(text, list, stores, timestampMs));
      },
      components: this.#options.components,
      tsoUpdateIntervalMs: config.tsoUpdateIntervalMs,
      tsoWindowMs: config.tsoSaveIntervalMs,
      onBroken: (error) => {
        this.#log.error("the leader cannot continue and restarts", { error });
        this.#round?.abort(new DOMException("the leader is broken", "AbortError"));
      },
    });
    this.#pd = pd;
    const members = await Members.open({
      world,
      store: parts.store,
      cluster: parts.cluster,
      clusterId,
      log: this.#log,
      self: {
        name: config.name,
        peer_urls: config.advertisePeerUrls,
        client_urls: config.advertiseClientUrls,
        deploy_path: this.#options.deployPath,
        binary_version: releaseVersion,
        git_hash: "None",
      },
    });
    this.#files = new MemberFiles(world, tls, members, config.dataDir);
    const router = createHttpRouter({
      world,
      log: this.#log,
      name: config.name,
      pd: () => pd,
      isLeader: () => pd.isLeader,
      leaderUrl: async () => {
        const isOther = () => members.leader !== null && members.leader.member_id !== members.selfId;
        await members.until(() => pd.isLeader || isOther(), leaderWaitMs);
        return members.leader?.client_urls[0] ?? null;
      },
      ...(tls === undefined ? {} : { tls }),
    });
    const control = createResourceControl(parts.store, (compare, operations) => pd.metadata.transaction(compare, operations));
    router.add(
      processRoutes({
        control,
        world,
        pd,
        members,
        config,
        hostname: this.#options.hostname,
        startedS: Math.floor(world.clock.nowMs() / 1000),
        leaderStarts: () => this.#leaderStarts,
        residentBytes: this.#options.residentBytes,
        log: this.#options.log,
        resign: (next) => this.#resign(members, next),
        isHealthy: (member) => this.#isHealthy(members, member),
      }),
    );
    router.add(quorum.routes(parts.store));
    for (const component of this.#options.components) router.add(component.routes?.() ?? []);
    const own = pdServices({
      world,
      pd,
      members,
      store: parts.store,
      clientUrls: [...config.clientUrls, ...config.advertiseClientUrls],
      ...(tls === undefined ? {} : { tls }),
    });
    this.#services = own;
    const etcd = etcdServices(world, parts.store, {
      name: config.name,
      clientUrls: config.advertiseClientUrls,
      cluster: parts.cluster,
    });
    const services = [...own, ...metaServices({ pd, store: parts.store, control }), ...etcd];
    this.#listeners = await listen(world, config, this.#options.tls, { services, http: withPage("regions", router.listener) });
    this.#log.info("the placement driver is listening", { urls: config.clientUrls.join(","), cluster: String(clusterId), port: this.port });
    this.#group.spawn((signal) => this.#campaignOn(parts.store, pd, members, signal));
    const { cluster } = parts;
    const isHealthy = (member: Member) => this.#isHealthy(members, member);
    if (cluster !== null) this.#group.spawn((signal) => alignEtcdLeader({ world, log: this.#log, cluster, members, isHealthy }, signal));
    void this.#group.join().then(
      () => this.#settle.resolve(),
      (error: unknown) => (isAbort(error) ? this.#settle.resolve() : this.#settle.reject(error)),
    );
  }

  async close(): Promise<void> {
    if (this.#listeners !== null) this.#log.info("the placement driver is stopping");
    this.#group.abort(new DOMException("the placement driver is closed", "AbortError"));
    if (this.isRestarting) {
      // Without a quorum, calls to the metadata would hang until their deadline. Clients go first: they retry a broken connection.
      await this.#listeners?.[Symbol.asyncDispose]();
      await this.#parts?.store.close();
    }
    await this.#group[Symbol.asyncDispose]();
    await this.#files?.close();
    await this.#listeners?.[Symbol.asyncDispose]();
    for (const service of this.#services) service[Symbol.dispose]();
    this.#storage?.[Symbol.dispose]();
    await this.#parts?.close();
    if (this.#listeners !== null) this.#log.info("the placement driver has stopped");
  }

  /** A member that starts after the other centre was lost never finds a quorum, so it accepts `dr promote` while it waits. */
  async #openMetadata(quorum: QuorumRecovery, signal: AbortSignal): Promise<MemberStore> {
    const { config, tls } = this.#options;
    const world = this.#world;
    const open = (forceNewCluster: boolean) => openMetadata(world, { ...config, forceNewCluster }, tls, signal);
    if (await quorum.finish(() => open(true))) return await open(false);
    await using _waiting = (await quorum.isPossible())
      ? await listen(world, config, tls, withoutQuorum(world, config.name, quorum.routes(null)))
      : null;
    return await open(config.forceNewCluster);
  }

  async #campaignOn(store: Metastore, pd: Pd, members: Members, signal: AbortSignal): Promise<void> {
    const { config } = this.#options;
    while (!signal.aborted) {
      const round = new AbortController();
      this.#round = round;
      try {
        const { leadership, session } = await campaignForLead(
          { world: this.#world, store, root: pd.root, name: config.name, value: members.record(), leaseS: config.leaseS, log: this.#log },
          AbortSignal.any([signal, round.signal]),
          (item) => members.setLeader(item),
        );
        this.#leadership = leadership;
        try {
          await pd.lead(leadership);
          this.#leaderStarts++;
          members.setLeader(await store.get(leaderKey(pd.root)));
          this.#log.info("this member leads");
          await this.#whileLeading(members, leadership);
        } finally {
          this.#leadership = null;
          await pd.stopLeading();
          members.setLeader(null);
          await session.close();
          this.#log.info("this member is no longer the leader");
        }
      } catch (error) {
        // After a failed write, this process leaves the file alone; a restart rereads it.
        if (signal.aborted || metastoreErrors.storageFailed.is(error)) throw error;
        if (!isAbort(error)) this.#log.warn("the campaign failed; retrying", { error });
      }
      if (!signal.aborted) await this.#world.clock.sleep(retryMs, signal);
    }
  }

  /** Runs until leadership is lost, periodically checking whether another member should take over. */
  async #whileLeading(members: Members, leadership: Leadership): Promise<void> {
    const { lost } = leadership;
    while (!lost.aborted) {
      await this.#world.clock.sleep(this.#options.config.leaderPriorityCheckMs, lost).catch(() => {});
      if (lost.aborted || members.isAlone) continue;
      const better = await this.#betterLeader(members).catch(() => null);
      if (better !== null) await this.#resign(members, better).catch(() => {});
    }
  }

  async #betterLeader(members: Members): Promise<string | null> {
    const list = await members.list();
    const own = list.find(({ member_id }) => member_id === members.selfId)?.leader_priority ?? 0;
    const better = list.filter(({ leader_priority }) => leader_priority > own).sort((a, b) => b.leader_priority - a.leader_priority);
    for (const member of better) if (await this.#isHealthy(members, member)) return member.name;
    return null;
  }

  async #resign(members: Members, next: string | null): Promise<void> {
    if (this.#leadership === null) return;
    if (next !== null) await members.nominate(next, this.#options.config.leaseS);
    this.#log.info("resigning leadership", { next: next ?? "" });
    this.#round?.abort(new DOMException("resigning leadership", "AbortError"));
  }

  async #isHealthy(members: Members, member: Member): Promise<boolean> {
    return member.member_id === members.selfId || (await callMember(this.#world, outgoingTls(this.#options.tls), member, "ping"));
  }
}

/** Generated by the first member to start: Unix seconds in the high bits, random low bits. */
async function clusterIdOf(world: World, store: Metastore): Promise<bigint> {
  const present = await store.get(clusterIdKey);
  if (present !== null) return u64Of(clusterIdKey, present.value);
  const id = (BigInt(Math.floor(world.clock.nowMs() / 1000)) << 32n) | BigInt(world.random.u32());
  const { succeeded } = await store.txn({
    compare: [{ key: clusterIdKey, target: "createRevision", is: "=", value: 0 }],
    success: [{ op: "put", key: clusterIdKey, value: u64Bytes(id) }],
  });
  if (succeeded) return id;
  return u64Of(clusterIdKey, (await store.get(clusterIdKey))?.value ?? null);
}
