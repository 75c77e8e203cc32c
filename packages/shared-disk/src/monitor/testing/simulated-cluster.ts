/** Real dmcss, dmcssm, dmasmcmd and member agents on simulated hosts, around model servers. Processes go by their endpoints' names. */
import { posix } from "node:path";
import type { Duplex } from "node:stream";
import { assert, type Disk, type Processes, type World } from "@skein/base";
import { Simulation } from "@skein/sim";
import { runDmasmcmd } from "../../asmcmd/dmasmcmd.ts";
import { type Address, formatAddress } from "../../config/address.ts";
import { dcrIniOf } from "../../config/dcr-ini.ts";
import { readIni } from "../../config/read-ini.ts";
import type { Program, Tool } from "../../config/tool.ts";
import { runDmcss } from "../../css/dmcss.ts";
import type { MemberType } from "../../dcr/core/cluster-config.ts";
import { allSeqnos } from "../../dcr/core/layout.ts";
import * as files from "../../local/example-files.ts";
import { joinCluster } from "../../member/join-cluster.ts";
import { bufferOf } from "../../pages/page.ts";
import type { TestToolOptions } from "../../testing/test-tool.ts";
import { runDmcssm } from "../dmcssm.ts";
import { type ModelGroup, ModelServer } from "./model-server.ts";
import { SimulatedProcess } from "./simulated-process.ts";
import { SimulatedStorage } from "./simulated-storage.ts";

export interface ClusterOptions extends Partial<files.ExampleLayout> {
  readonly seed?: number;
  /** More lines for every dmdcr.ini. */
  readonly dcrIni?: string;
  /** In place of the model servers. */
  readonly servers?: Readonly<Record<MemberType, Program>>;
}

export async function formattedCluster(options: ClusterOptions = {}): Promise<SimulatedCluster> {
  const cluster = new SimulatedCluster(options);
  await cluster.format(options.dcrIni ?? "");
  return cluster;
}

export async function runningCluster(options: ClusterOptions = {}): Promise<SimulatedCluster> {
  const cluster = await formattedCluster(options);
  cluster.start(...cluster.names);
  await cluster.serves(...cluster.names.filter((name) => name.startsWith("DSC")));
  return cluster;
}

export function namesOf(seqnos: readonly number[]): string[] {
  return ["CSS", "ASM", "DSC"].flatMap((prefix) => seqnos.map((seqno) => `${prefix}${seqno}`));
}

export class SimulatedCluster {
  readonly simulation: Simulation;
  /** The endpoints that the cluster was formatted with. */
  readonly names: string[];
  /** Hosts without a network. */
  readonly unplugged = new Set<number>();
  /** Processes that cannot reach each other. What they sent meanwhile stays lost, as while TCP backs off, until `network.heal`. */
  separated: readonly string[] = [];
  /** By host: a shared disk that it does not list. */
  readonly hiddenDisks = new Map<number, string>();
  isPowerSwitchBroken = false;
  /** Called as a write reaches a shared disk. If it kills the writer, the write is torn. */
  onWrite: (writer: SimulatedProcess, path: string) => void = () => {};
  /** Called with the listener's end of every new connection. */
  onConnection: (stream: Duplex) => void = () => {};
  /** Every address that a process has listened on. */
  readonly listeners = new Map<string, Address & { readonly name: string }>();
  readonly layout: files.ExampleLayout;
  readonly #storage = new SimulatedStorage();
  readonly #processes: SimulatedProcess[] = [];
  readonly #servers = new Map<ModelServer, SimulatedProcess>();
  readonly #violations: string[] = [];
  readonly #boots = new Map<number, number>();
  readonly #containers = new Map<number, number>();
  readonly #programs: Readonly<Record<MemberType, Program>>;
  #groups = this.#newGroups();

  constructor(options: ClusterOptions) {
    this.layout = { nodes: 2, isMirrored: false, diskCheckSeconds: 10, logSizeMb: 64, restartSeconds: 0, ...options };
    this.#programs = options.servers ?? { ASM: (tool) => this.#runServer(tool, "ASM"), DB: (tool) => this.#runServer(tool, "DB") };
    this.names = namesOf(files.seqnosUpTo(this.layout.nodes));
    this.simulation = new Simulation({ seed: options.seed ?? 1, timeMaxMs: 120_000 });
    this.simulation.check(() => assert(this.#violations.length === 0, this.#violations.join("\n")));
    this.simulation.network.isCut = (a, b) => this.#isCut(this.#byPid(Number(a)), this.#byPid(Number(b)));
  }

  async format(dcrIni: string): Promise<void> {
    const seqnos = files.seqnosUpTo(this.layout.nodes);
    for (const index of files.diskSizesMb(this.layout).keys()) this.#storage.disks.set(`/dev/raw/raw${index + 1}`, new Map());
    for (const host of allSeqnos) await this.write(host, files.example.dcrIni, files.nodeDcrIni(this.layout, host) + dcrIni);
    await this.write(0, "/home/data/dmdcr_cfg.ini", files.dcrConfigIni(this.layout, seqnos));
    await this.write(0, "/home/data/dmcssm.ini", files.monitorIni(seqnos));
    const output = await this.asmcmd(...files.formatScript(this.layout).split("\n"));
    assert(!output.includes("failed"), output);
  }

  start(...names: string[]): void {
    for (const name of names) {
      const program = name.startsWith("CSS") ? runDmcss : this.#programs[name.startsWith("ASM") ? "ASM" : "DB"];
      this.#spawn(name, Number(name.at(-1)), program, { argv: [files.example.dcrIni] });
    }
  }

  kill(...names: string[]): void {
    for (const name of names) this.process(name).kill();
  }

  /** The host's next process runs in a new boot. */
  powerOff(host: number): void {
    this.#killAll(host);
    this.#boots.set(host, this.#processes.length);
  }

  /** The host's next process runs in the same boot, but cannot see the earlier ones. */
  removeContainer(host: number): void {
    this.#killAll(host);
    this.#containers.set(host, this.#processes.length);
  }

  #killAll(host: number): void {
    for (const process of this.#processes) if (process.host === host) process.kill();
  }

  /** Of all hosts, and of the storage with its write cache. */
  cutPower(): void {
    for (const host of allSeqnos) this.powerOff(host);
    this.#storage.cutPower(this.simulation.random);
  }

  freeze(...names: string[]): void {
    for (const name of names) this.process(name).freeze();
  }

  thaw(...names: string[]): void {
    for (const name of names) this.process(name).thaw();
  }

  async terminate(name: string): Promise<void> {
    this.process(name).terminate();
    await this.#outputOf(this.process(name));
  }

  /** Returns a function that attaches the disk again. */
  loseDisk(path: string): () => void {
    const { disks } = this.#storage;
    const blocks = disks.get(path);
    disks.delete(path);
    return () => void (blocks && disks.set(path, blocks));
  }

  /** For good. Returns a function that counts the calls that wait for the disk. */
  hangDisk(path: string): () => number {
    const { hung } = this.#storage;
    hung.set(path, 0);
    return () => hung.get(path) ?? 0;
  }

  /** Zeros the blocks of a disk that contain this text. */
  wipe(path: string, text: string): void {
    const blocks = this.#storage.disks.get(path) ?? new Map<number, Uint8Array>();
    for (const [offset, block] of blocks) if (bufferOf(block).includes(text)) blocks.delete(offset);
  }

  /** View numbers start again after `init dcrdisk`. */
  forgetViews(): void {
    this.#groups = this.#newGroups();
  }

  process(name: string): SimulatedProcess {
    return this.#byPid(this.#processes.findLastIndex((process) => process.name === name) + 1);
  }

  server(name: string): ModelServer {
    const [server] = [...this.#servers].findLast(([, process]) => process.name === name) ?? [];
    assert(server !== undefined, `${name} was started`);
    return server;
  }

  running(): string[] {
    return namesOf(allSeqnos).filter((name) => this.#processes.some((process) => process.name === name && process.isRunning));
  }

  /** No process is frozen, and no host cut off. */
  get isUndisturbed(): boolean {
    return this.unplugged.size === 0 && this.#processes.every(({ isRunning, isAwake }) => isAwake || !isRunning);
  }

  /** Whether exactly these servers of one group work together. */
  isServing(...names: string[]): boolean {
    const members = names.map((name) => name.at(-1)).join();
    const serving = [...this.#servers].filter(([server]) => server.isServing && server.view?.members.join() === members);
    return names.every((name) => serving.some(([, process]) => process.name === name && process.isRunning));
  }

  async serves(...names: string[]): Promise<void> {
    await this.until(() => this.isServing(...names));
    await this.pass(0.1);
  }

  async until(holds: () => boolean): Promise<void> {
    await this.simulation.run({ until: holds }).catch((cause: unknown) => {
      throw new Error(this.transcript(), { cause });
    });
  }

  transcript(): string {
    return this.#processes
      .slice(-12)
      .map((process) => `--- ${process.name}\n${process.output().slice(-500)}`)
      .join("");
  }

  /** What any process has printed about an error without a code. */
  unexpectedErrors(): string[] {
    return this.#processes.flatMap(({ name, output }) => (output().match(/\[-1\].*/g) ?? []).map((line) => `${name}: ${line}`));
  }

  pass(seconds: number): Promise<void> {
    return this.simulation.pass(seconds * 1000);
  }

  /** Without input, it stays connected. */
  openMonitor(input?: readonly string[], host = 0): SimulatedProcess {
    return this.#spawn("dmcssm", host, runDmcssm, { argv: ["/home/data/dmcssm.ini"], ...(input && { input }) });
  }

  openAsmcmd(input: readonly string[]): SimulatedProcess {
    return this.#spawn("dmasmcmd", 0, runDmasmcmd, { input });
  }

  monitor(...commands: string[]): Promise<string> {
    return this.#outputOf(this.openMonitor(commands));
  }

  asmcmd(...commands: string[]): Promise<string> {
    return this.#outputOf(this.openAsmcmd(commands));
  }

  /** Types a command on the console of a dmcss, and returns what it prints. */
  async type(name: string, command: string): Promise<string> {
    const { console, output } = this.process(name);
    const start = output().length;
    await console.send(command);
    await this.pass(3);
    return output().slice(start);
  }

  /** The mode and the four status columns of `show`. */
  async row(name: string): Promise<string> {
    const shown = await this.monitor("show");
    return new RegExp(` ${name} +\\d +\\d+ +(.*?(TRUE|FALSE))`).exec(shown)?.[1]?.replace(/( Node)? +/g, " ") ?? shown;
  }

  async extendLine(seqnos: readonly number[], change = (ini: string) => ini): Promise<string> {
    const path = `/home/data/nodes${seqnos.join("")}.ini`;
    await this.write(0, path, change(files.dcrConfigIni(this.layout, seqnos)));
    return `extend dcrdisk '/dev/raw/raw1' from '${path}'`;
  }

  async extendDisk(seqnos: readonly number[], change?: (ini: string) => string): Promise<string> {
    return this.asmcmd(await this.extendLine(seqnos, change));
  }

  async read(host: number, path: string): Promise<string> {
    return new TextDecoder().decode(await this.#localDisk(host).readFile(path));
  }

  async edit(host: number, path: string, change: (content: string) => string): Promise<void> {
    await this.write(host, path, change(await this.read(host, path)));
  }

  /** The World of a client, by default on a host of its own. */
  clientWorld(host = allSeqnos.length): World {
    return this.#worldOf(this.#spawn("client", host, () => new Promise(() => {}), {}));
  }

  /** Runs a tool, and returns what it prints. */
  run(program: Program, options: TestToolOptions, host = 0): Promise<string> {
    return this.#outputOf(this.#spawn("tool", host, program, options));
  }

  async write(host: number, path: string, content: string): Promise<void> {
    await this.#localDisk(host).makeFolder(posix.dirname(path));
    await this.#localDisk(host).writeFileAtomic(path, content);
  }

  #localDisk(host: number): Disk {
    return this.simulation.world(`host${host}`).disk;
  }

  async #outputOf(process: SimulatedProcess): Promise<string> {
    await this.until(() => !process.isRunning);
    return process.output();
  }

  #byPid(pid: number): SimulatedProcess {
    const process = this.#processes[pid - 1];
    assert(process !== undefined, "the process was started");
    return process;
  }

  #isCut(a: SimulatedProcess, b: SimulatedProcess): boolean {
    const isSeparated = this.separated.includes(a.name) && this.separated.includes(b.name);
    return a.host !== b.host && (isSeparated || this.unplugged.has(a.host) || this.unplugged.has(b.host));
  }

  #newGroups(): Record<MemberType, ModelGroup> {
    const reaches = (from: ModelServer, to: ModelServer) => {
      const [a, b] = [from, to].map((server) => this.#servers.get(server));
      return a !== undefined && b?.isAwake === true && !this.#isCut(a, b);
    };
    const group = (type: MemberType) => ({ type, servers: [], views: new Map(), violations: this.#violations, reaches });
    return { ASM: group("ASM"), DB: group("DB") };
  }

  async #runServer(tool: Tool, type: MemberType): Promise<number> {
    const process = this.#byPid(tool.pid);
    const server = new ModelServer(tool, this.#groups[type], process.host);
    this.#servers.set(server, process);
    const member = await joinCluster({ tool, type, dcrIni: dcrIniOf(await readIni(tool, files.example.dcrIni)) });
    const revoke = member.lease.revoke.bind(member.lease);
    const endWrites = () => void (server.canWrite = false);
    member.lease.revoke = () => revoke().then(endWrites);
    void process.ended.promise.then(endWrites);
    await member.run(server);
    return 0;
  }

  #spawn(name: string, host: number, program: Program, options: TestToolOptions): SimulatedProcess {
    const process = new SimulatedProcess(this.simulation, { name, host, pid: this.#processes.length + 1 });
    this.#processes.push(process);
    const runningAddresses = () => (this.unplugged.has(host) ? [] : [files.innerHost(host)]);
    process.run(this.#worldOf(process), program, { runningAddresses, ...options });
    return process;
  }

  #worldOf(process: SimulatedProcess): World {
    const world = process.world();
    const survivesWrite = (path: string) => {
      this.onWrite(process, path);
      return process.isRunning;
    };
    const systemFile = (path: string) => this.#systemFile(process, path);
    const disk = this.#storage.attach(world, {
      local: this.#localDisk(process.host),
      systemFile,
      survivesWrite,
      isHidden: (path) => this.hiddenDisks.get(process.host) === path,
    });
    const connect: World["network"]["connect"] = async (options) => {
      if (options.host === "witness" && this.unplugged.has(process.host)) throw new Error("no route");
      return world.network.connect(options);
    };
    const listen: World["network"]["listen"] = (options, accept) => {
      this.listeners.set(formatAddress(options), { host: options.host, port: options.port, name: process.name });
      return world.network.listen(options, (stream, peer) => {
        this.onConnection(stream);
        const { host } = this.#byPid(Number(peer.address));
        accept(stream, { ...peer, address: files.innerHost(host), isLocal: host === process.host });
      });
    };
    return { ...world, disk, network: { connect, listen }, processes: this.#commandsOn(process.host) };
  }

  #systemFile({ host, pid }: SimulatedProcess, path: string): string | undefined {
    if (path.endsWith("/boot_id")) return `${host} ${this.#boots.get(host)}`;
    if (path.endsWith("/mountinfo")) return `1 1 0:${this.#containers.get(host) ?? 0} / /proc`;
    const [, asked] = /^\/proc\/(\d+)\/stat$/.exec(path.replace("self", String(pid))) ?? [];
    return asked && this.#byPid(Number(asked)).isRunning ? `${asked} (node) S ${"1 ".repeat(19)}` : undefined;
  }

  /** `spawn` runs the STARTUP_CMDs, and `run` is `kill` or the power switch. */
  #commandsOn(host: number): Processes {
    return {
      spawn: (command) => {
        const name = `${command.endsWith("dmserver") ? "DSC" : "ASM"}${host}`;
        this.start(name);
        const { pid, ended } = this.process(name);
        const exited = ended.promise.then(() => ({ code: 0, signal: null }));
        return { pid, exited, stdin: null, stdout: null, stderr: null, kill: () => this.kill(name) };
      },
      run: async (command, args) => {
        if (command === "/bin/sh") this.#byPid(Number(args.at(-1))).kill();
        else if (!this.isPowerSwitchBroken) this.powerOff(Number(args.at(-1)));
        return { code: Number(this.isPowerSwitchBroken), signal: null, stdout: "", stderr: "" };
      },
    };
  }
}
