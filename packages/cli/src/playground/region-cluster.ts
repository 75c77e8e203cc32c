/** The servers of a cluster as an operator starts them: real processes, each on its host of a playground's network. */
import { join } from "node:path";
import { type Child, causeText, freePort, isPortFree, type TlsFiles, type World } from "@skein/base";
import { checkoutFolder, isAnyRunningWith, logEnd } from "@skein/servers";
import { type KeptAddresses, noAddresses } from "./core/saved.ts";
import { labelText, type Topology } from "./core/topology.ts";
import { httpCall } from "./http-call.ts";
import { createNetwork, type NetworkKind, type PlaygroundHost, type PlaygroundNetwork } from "./network.ts";

export interface RegionProcess {
  readonly name: string;
  readonly role: "pd" | "store" | "sql";
  /** `127.0.0.1:20160`: where clients talk to it. */
  readonly address: string;
  /** `127.0.0.1:20180`: metrics of a store or a tidb-server; of a pd-server the same as its address. */
  readonly statusAddress: string;
  readonly labels: ReadonlyMap<string, string>;
  readonly dataFolder: string;
  readonly logFile: string;
  readonly state: "runs" | "dead" | "paused";
  /** It exited without being killed by us. */
  readonly hasEndedByItself: boolean;
  /** -1 if it is not running. */
  readonly pid: number;
  /** Sends the signal; for SIGKILL and SIGTERM, waits for the exit, and for that of a pd-server's etcd. */
  kill(signal: "SIGKILL" | "SIGTERM" | "SIGSTOP" | "SIGCONT"): Promise<void>;
  /** Starts a stopped process with the same data and address. */
  start(): Promise<void>;
  /** Stops it and starts it with an empty data folder. A pd-server then joins the one at `joinAddress`. */
  rebuild(joinAddress: string): Promise<void>;
}

export interface RegionClusterOptions {
  readonly topology: Topology;
  readonly network: NetworkKind;
  /** Text of tikv-server's configuration file. */
  readonly storeConfig?: string;
  /** Text of pd-server's configuration file. */
  readonly pdConfig?: string;
  /** For calls to the pd-servers, when the configuration files switch TLS on. */
  readonly tls?: TlsFiles;
  /** Overrides the data folders of these hosts, for example with a small test file system. */
  readonly dataFolders?: ReadonlyMap<string, string>;
  /** Extra environment variables for a process. */
  readonly env?: (name: string) => Readonly<Record<string, string>>;
  /** The addresses of the previous run, which are reused if they are free. */
  readonly addresses?: KeptAddresses;
  /** Ends the start. */
  readonly signal?: AbortSignal;
}

export interface RegionCluster extends AsyncDisposable {
  readonly folder: string;
  readonly network: PlaygroundNetwork;
  readonly pds: readonly RegionProcess[];
  readonly stores: readonly RegionProcess[];
  readonly sqlServers: readonly RegionProcess[];
  /** Of every role. */
  readonly processes: readonly RegionProcess[];
  /** `127.0.0.1:2379`, one for each pd-server. */
  readonly pdEndpoints: readonly string[];
  /** For the next start on this folder. */
  readonly addresses: KeptAddresses;
  /** By name; throws when there is none. */
  find(name: string): RegionProcess;
  addStore(labels: ReadonlyMap<string, string>): Promise<RegionProcess>;
  /** Starts a tidb-server and waits until it accepts clients. Add one at a time. */
  addSqlServer(flags?: readonly string[]): Promise<RegionProcess>;
  /** Waits until a tidb-server accepts clients, as after a restart. */
  untilServing(server: RegionProcess): Promise<void>;
  /** The JSON response of any running pd-server; null if none responds. */
  ask(path: string, signal?: AbortSignal): Promise<unknown>;
  /** Sends JSON; gives status and text of the first pd-server that answers. */
  post(path: string, body: unknown): Promise<{ readonly status: number; readonly text: string }>;
  /** Waits until the stores are Up and every region has a leader and replicas that hold its data. */
  untilReady(signal?: AbortSignal): Promise<void>;
  /** The tail of every log, for error messages. */
  logs(lines?: number): Promise<string>;
}

const program = (name: string) => join(checkoutFolder, "bin", name);
const readyTimeoutMs = 90_000;
const etcdEndMsMax = 10_000;

export async function startRegionCluster(world: World, folder: string, options: RegionClusterOptions): Promise<RegionCluster> {
  // Each pd-server would report this too, but buried in its log.
  if (options.topology.pds.length > 1 && (await world.processes.run("sh", ["-c", "command -v etcd"])).code !== 0)
    throw new Error("several pd-servers need etcd; run as root: apt-get update && apt-get install etcd-server");
  const kept = options.addresses ?? noAddresses;
  const network = await createNetwork(world, options.network, kept.subnet);
  const cluster = new Cluster(world, folder, options, network);
  try {
    // The members know each other by address, so they would not find each other on different ones.
    if (options.topology.pds.length > 1 && options.addresses !== undefined && network.subnet !== kept.subnet)
      throw new Error(
        kept.subnet === null
          ? "replicated pd-servers must keep their addresses: these used loopback; add --network loopback"
          : `replicated pd-servers must keep their addresses: these were in the network ${kept.subnet}.0/24, which ${network.subnet === null ? `cannot be made (${network.whyNoPartition})` : "is in use"}`,
      );
    await cluster.start();
  } catch (error) {
    await cluster[Symbol.asyncDispose]();
    throw error;
  }
  return cluster;
}

class Cluster implements RegionCluster {
  readonly folder: string;
  readonly network: PlaygroundNetwork;
  readonly pds: RegionProcess[] = [];
  readonly stores: RegionProcess[] = [];
  readonly sqlServers: RegionProcess[] = [];
  readonly #world: World;
  readonly #options: RegionClusterOptions;
  /** This cluster's loopback ports, including those of processes that are not listening; as in `KeptAddresses`. */
  readonly #ports = new Map<string, number>();

  /** Serialised, because stores are numbered consecutively. */
  #adding: Promise<unknown> = Promise.resolve();

  constructor(world: World, folder: string, options: RegionClusterOptions, network: PlaygroundNetwork) {
    this.#world = world;
    this.folder = folder;
    this.#options = options;
    this.network = network;
  }

  get processes(): readonly RegionProcess[] {
    return [...this.pds, ...this.stores, ...this.sqlServers];
  }

  get pdEndpoints(): readonly string[] {
    return this.pds.map(({ address }) => address);
  }

  get addresses(): KeptAddresses {
    return { subnet: this.network.subnet, ports: this.#ports };
  }

  async start(): Promise<void> {
    const { topology, pdConfig, storeConfig } = this.#options;
    if (pdConfig !== undefined) await this.#world.disk.writeFileAtomic(this.#file("pd.toml"), pdConfig);
    if (storeConfig !== undefined) await this.#world.disk.writeFileAtomic(this.#file("tikv.toml"), storeConfig);
    const plans = [];
    for (const name of topology.pds) {
      this.#options.signal?.throwIfAborted();
      const host = await this.network.addHost(name);
      plans.push({ name, host, client: await this.#address(name, host, 2379), peer: await this.#address(name, host, 2380) });
    }
    const scheme = this.#options.tls === undefined ? "http" : "https";
    const initial = plans.map(({ name, peer }) => `${name}=${scheme}://${peer}`).join(",");
    for (const { name, host, client, peer } of plans)
      this.pds.push(
        await this.#process(
          { name, role: "pd", host, address: client, statusAddress: client, labels: new Map() },
          "pd-server",
          (dataFolder, joinAddress) => [
            "--name",
            name,
            "--data-dir",
            dataFolder,
            "--client-urls",
            `${scheme}://${client}`,
            "--advertise-client-urls",
            `${scheme}://${client}`,
            "--peer-urls",
            `${scheme}://${peer}`,
            "--advertise-peer-urls",
            `${scheme}://${peer}`,
            ...(joinAddress === null ? ["--initial-cluster", initial] : ["--join", `${scheme}://${joinAddress}`]),
            ...this.#accessFlags(),
            ...(pdConfig === undefined ? [] : ["--config", this.#file("pd.toml")]),
          ],
        ),
      );
    // Waits for the election. Reports a pd-server that exits meanwhile, since stores would keep waiting for it.
    if (this.pds.length > 1) await this.#untilLed();
    for (const { labels } of topology.stores) {
      this.#options.signal?.throwIfAborted();
      await this.addStore(labels);
    }
  }

  async #untilLed(): Promise<void> {
    const endMs = this.#world.clock.monotonicMs() + readyTimeoutMs;
    const { signal } = this.#options;
    while (!(await this.#allKnowLeader())) {
      signal?.throwIfAborted();
      for (const { name, state } of this.pds) if (state === "dead") throw new Error(`${name} exited unexpectedly\n${await this.logs()}`);
      if (this.#world.clock.monotonicMs() > endMs)
        throw new Error(`no placement driver leader after ${readyTimeoutMs / 1000} s\n${await this.logs()}`);
      await this.#world.clock.sleep(100, signal); // there is no event to wait for
    }
  }

  /** One may open its port long after the others have elected a leader. */
  async #allKnowLeader(): Promise<boolean> {
    const { signal, tls } = this.#options;
    const running = this.pds.filter(({ state }) => state === "runs");
    const ask = ({ address }: RegionProcess) =>
      httpCall(this.#world, address, "GET", "/pd/api/v1/leader", "", signal, tls).catch(() => null);
    return running.length > 0 && (await Promise.all(running.map(ask))).every((answer) => answer?.status === 200);
  }

  find(name: string): RegionProcess {
    const found = this.processes.find((each) => each.name === name);
    if (found === undefined) throw new Error(`there is no ${name}; choose from: ${this.processes.map((each) => each.name).join(", ")}`);
    return found;
  }

  async addStore(labels: ReadonlyMap<string, string>): Promise<RegionProcess> {
    const added = this.#adding.then(() => this.#addStore(labels));
    this.#adding = added.catch(() => {}); // the caller gets the error
    return await added;
  }

  async #addStore(labels: ReadonlyMap<string, string>): Promise<RegionProcess> {
    const name = `store-${this.stores.length + 1}`;
    const host = await this.network.addHost(name);
    const [address, statusAddress] = [await this.#address(name, host, 20160), await this.#address(name, host, 20180)];
    const store = await this.#process({ name, role: "store", host, address, statusAddress, labels }, "tikv-server", (dataFolder) => [
      "--addr",
      address,
      "--advertise-addr",
      address,
      "--status-addr",
      statusAddress,
      "--pd-endpoints",
      this.pdEndpoints.join(","),
      "--data-dir",
      dataFolder,
      ...this.#accessFlags(),
      ...(labels.size === 0 ? [] : ["--labels", labelText(labels)]),
      ...(this.#options.storeConfig === undefined ? [] : ["--config", this.#file("tikv.toml")]),
    ]);
    this.stores.push(store);
    return store;
  }

  /** Hosts in namespaces are other machines to each other, on a network that only this machine is part of. */
  #accessFlags(): string[] {
    return this.network.subnet === null ? [] : ["--trusted-network"];
  }

  async addSqlServer(flags: readonly string[] = []): Promise<RegionProcess> {
    const name = `sql-${this.sqlServers.length + 1}`;
    const host = await this.network.addHost(name);
    const [address, statusAddress] = [await this.#address(name, host, 4000), await this.#address(name, host, 10080)];
    const server = await this.#process(
      { name, role: "sql", host, address, statusAddress, labels: new Map() },
      "tidb-server",
      (dataFolder) => [
        `--host=${host.address}`,
        `-P=${address.split(":")[1]}`,
        `--status=${statusAddress.split(":")[1]}`,
        `--path=${this.pdEndpoints.join(",")}`,
        `--temp-dir=${dataFolder}`,
        // Only this machine reaches a network namespace, but not from the namespace's localhost.
        ...(host.hasOwnPorts ? ["--initialize-insecure"] : []),
        ...flags,
      ],
    );
    this.sqlServers.push(server);
    await this.untilServing(server);
    return server;
  }

  async untilServing(server: RegionProcess): Promise<void> {
    const { signal, tls } = this.#options;
    const endMs = this.#world.clock.monotonicMs() + readyTimeoutMs;
    const askStatus = () => httpCall(this.#world, server.statusAddress, "GET", "/status", "", signal, tls).catch(() => null);
    while ((await askStatus())?.status !== 200) {
      if (server.state === "dead" || this.#world.clock.monotonicMs() > endMs)
        throw new Error(`${server.name} did not start\n${await this.logs()}`);
      await this.#world.clock.sleep(100, signal); // there is no event to wait for
    }
  }

  async ask(path: string, signal?: AbortSignal): Promise<unknown> {
    for (const { address, state } of this.pds) {
      if (state !== "runs") continue;
      const answer = await httpCall(this.#world, address, "GET", path, "", signal, this.#options.tls).catch(() => null); // the next one may answer
      if (answer?.status === 200) return JSON.parse(answer.text);
    }
    return null;
  }

  async post(path: string, body: unknown): Promise<{ readonly status: number; readonly text: string }> {
    let failure: unknown = new Error("no pd-server runs");
    for (const { address, state } of this.pds) {
      if (state !== "runs") continue;
      try {
        return await httpCall(this.#world, address, "POST", path, JSON.stringify(body), undefined, this.#options.tls);
      } catch (error) {
        failure = error;
      }
    }
    throw failure;
  }

  async untilReady(signal?: AbortSignal): Promise<void> {
    const endMs = this.#world.clock.monotonicMs() + readyTimeoutMs;
    for (;;) {
      signal?.throwIfAborted();
      const stores = (await this.ask("/pd/api/v1/stores", signal)) as { stores?: { store: { state_name: string } }[] } | null;
      const up = stores?.stores?.filter(({ store }) => store.state_name === "Up").length ?? 0;
      if (up >= this.stores.length && (await this.#isReplicated(signal))) return;
      for (const each of this.processes)
        if (each.state === "dead") throw new Error(`${each.name} exited unexpectedly\n${await this.logs()}`);
      if (this.#world.clock.monotonicMs() > endMs)
        throw new Error(`the cluster was not ready within ${readyTimeoutMs / 1000} s\n${await this.logs()}`);
      await this.#world.clock.sleep(100, signal); // there is no event to wait for
    }
  }

  async #isReplicated(signal?: AbortSignal): Promise<boolean> {
    const answer = (await this.ask("/pd/api/v1/regions", signal)) as {
      regions?: { peers?: { role_name: string }[]; leader?: { id?: number } }[];
    } | null;
    const regions = answer?.regions ?? [];
    const operators = await this.ask("/pd/api/v1/operators", signal);
    // A new replica is an empty learner until its operator promotes it. One that no operator works on is what the rules ask for.
    const areLearnersFinal = Array.isArray(operators) && operators.length === 0;
    const replicas = Math.min(3, this.stores.length);
    return (
      regions.length > 0 &&
      regions.every(
        ({ peers = [], leader }) =>
          (leader?.id ?? 0) > 0 && peers.filter(({ role_name }) => areLearnersFinal || role_name !== "Learner").length >= replicas,
      )
    );
  }

  async logs(lines = 15): Promise<string> {
    const parts: string[] = [];
    for (const { name, logFile } of this.processes)
      for (const file of [logFile, this.#file(`${name}.out`)]) {
        const end = await logEnd(this.#world, file, lines);
        if (end !== "") parts.push(`── ${file}\n${end}`);
      }
    return parts.join("\n");
  }

  async [Symbol.asyncDispose](): Promise<void> {
    // stores first: they would complain about a placement driver that is gone
    for (const role of [this.sqlServers, this.stores, this.pds]) await Promise.all(role.map((each) => each.kill("SIGKILL")));
    await this.network[Symbol.asyncDispose]();
  }

  #file(name: string): string {
    return join(this.folder, name);
  }

  async #address(name: string, host: PlaygroundHost, usualPort: number): Promise<string> {
    if (host.hasOwnPorts) return `${host.address}:${usualPort}`;
    const key = `${name} ${usualPort}`;
    const kept = this.#options.addresses?.ports.get(key);
    // The ports of stopped processes, and of those from the previous run that have yet to start, look free.
    const reserved = [...this.#ports.values(), ...(this.#options.addresses?.ports.values() ?? [])];
    const port = kept !== undefined && (await isPortFree(this.#world, kept)) ? kept : await freePort(this.#world, reserved);
    if (kept !== undefined && port !== kept && this.#options.topology.pds.length > 1 && name.startsWith("pd-"))
      throw new Error(`replicated pd-servers must keep their addresses: port ${kept}, which ${name} had, is used by another process`);
    this.#ports.set(key, port);
    return `${host.address}:${port}`;
  }

  async #process(
    facts: Pick<RegionProcess, "name" | "role" | "address" | "statusAddress" | "labels"> & { readonly host: PlaygroundHost },
    executable: string,
    flags: (dataFolder: string, joinAddress: string | null) => readonly string[],
  ): Promise<RegionProcess> {
    const { host, ...known } = facts;
    const world = this.#world;
    const logFile = this.#file(`${facts.name}.log`);
    const dataFolder = this.#options.dataFolders?.get(facts.name) ?? this.#file(facts.name);
    const commandLine = (joinAddress: string | null) =>
      host.command(program(executable), [...flags(dataFolder, joinAddress), "--log-file", logFile]);
    let line = await commandLine(null);
    let child: Child | undefined;
    let isPaused = false;
    let wasKilled = false;
    const start = async () => {
      if (child !== undefined) return;
      isPaused = false;
      wasKilled = false;
      const started = world.processes.spawn(line.command, line.args, {
        cwd: this.folder,
        outputFile: this.#file(`${facts.name}.out`),
        env: this.#options.env?.(facts.name) ?? {},
      });
      child = started;
      void started.exited
        .catch((error: unknown) => world.log.error("a process did not start", { name: facts.name, error: causeText(error) }))
        .then(() => {
          if (child === started) child = undefined;
        });
    };
    await start();
    const handle: RegionProcess = {
      ...known,
      dataFolder,
      logFile,
      get state() {
        return child === undefined ? "dead" : isPaused ? "paused" : "runs";
      },
      get hasEndedByItself() {
        return child === undefined && !wasKilled;
      },
      get pid() {
        return child?.pid ?? -1;
      },
      start,
      rebuild: async (joinAddress) => {
        await handle.kill("SIGTERM");
        await world.disk.remove(dataFolder, { recursive: true });
        line = await commandLine(joinAddress);
        await start();
      },
      kill: async (signal) => {
        const running = child;
        const isEnding = signal === "SIGKILL" || signal === "SIGTERM";
        if (running !== undefined) {
          if (signal === "SIGTERM" && isPaused) running.kill("SIGCONT");
          wasKilled = isEnding;
          running.kill(signal);
          isPaused = signal === "SIGSTOP";
        }
        if (!isEnding) return;
        await running?.exited.catch(() => {}); // it never started
        if (child === running) child = undefined;
        if (facts.role === "pd") await untilEtcdHasEnded(world, dataFolder);
      },
    };
    return handle;
  }
}

/** The etcd of a killed pd-server outlives it for a moment, in which it still counts for the quorum and writes to its folder. */
async function untilEtcdHasEnded(world: World, dataFolder: string): Promise<void> {
  const { clock } = world;
  const deadlineMs = clock.monotonicMs() + etcdEndMsMax;
  while (clock.monotonicMs() < deadlineMs && (await isAnyRunningWith(world, `${dataFolder}/`))) await clock.sleep(20);
}
