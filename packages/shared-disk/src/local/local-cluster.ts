/** A cluster of real processes on one machine: files are its disks, and loopback addresses its hosts. */
import { join } from "node:path";
import { assert, Secret, skeinFolder, type World } from "@skein/base";
import { type Addition, nextSeqno, planAddition } from "../addition/plan-addition.ts";
import { parseIni } from "../config/ini.ts";
import { parseControlText } from "../database/control-text.ts";
import { type GroupType, groupTypes, nodesMax } from "../dcr/core/cluster-config.ts";
import { parseConfig } from "../dcr/core/parse-config.ts";
import { shownPassword } from "../dcr/password.ts";
import { localErrors } from "./errors.ts";
import * as files from "./example-files.ts";
import { LocalNode } from "./local-node.ts";

export interface LocalClusterOptions extends Partial<files.ExampleLayout> {
  /** Must be empty. The caller removes it. */
  readonly folder: string;
  readonly signal?: AbortSignal;
  readonly env?: Readonly<Record<string, string>>;
  /** The real address of a node; a loopback address by default. */
  readonly hostOf?: (seqno: number) => string;
  /** A command that a node's programs are run through, such as `nsenter …`. */
  readonly wrapperOf?: (seqno: number) => readonly string[];
}

const defaultLayout: files.ExampleLayout = { nodes: 2, isMirrored: false, diskCheckSeconds: 60, logSizeMb: 64, restartSeconds: 0 };
const monitorIni = "/home/data/cssm/dmcssm.ini";
export const monitorLine = `dmcssm INI_PATH=${monitorIni}`;

/** Resolves when every node serves SQL. */
export async function startLocalCluster(world: World, options: LocalClusterOptions): Promise<LocalCluster> {
  await using starting = new AsyncDisposableStack();
  const cluster = starting.use(new LocalCluster(world, options));
  await cluster.formatDisks();
  await cluster.startGroup("CSS");
  await cluster.startGroup("ASM");
  await cluster.createDatabase();
  await cluster.startGroup("DB");
  starting.move();
  return cluster;
}

export class LocalCluster implements AsyncDisposable {
  readonly layout: files.ExampleLayout;
  readonly #world: World;
  readonly #hosts: readonly LocalNode[];
  /** The ending of the ASM tools' names. */
  readonly #suffix: string;
  #seqnos: readonly number[];
  #password = new Secret("");

  constructor(world: World, options: LocalClusterOptions) {
    this.#world = world;
    this.layout = { ...defaultLayout, ...options };
    this.#suffix = this.layout.isMirrored ? "m" : "";
    this.#seqnos = files.seqnosUpTo(this.layout.nodes);
    this.#hosts = createHosts(world, options, this.layout, () => this.#password);
  }

  /** The nodes that this object has configured. */
  get nodes(): LocalNode[] {
    return this.#seqnos.map((seqno) => this.node(seqno));
  }

  /** The first node whose dmserver runs, or else the first node. */
  get servingNode(): LocalNode {
    return this.nodes.find(({ servers }) => servers.DB?.state === "running") ?? this.node(Math.min(...this.#seqnos));
  }

  /** Any of the eight hosts, in the cluster or not. */
  node(seqno: number): LocalNode {
    const node = this.#hosts[seqno];
    assert(node !== undefined, `a cluster has no node ${seqno}`);
    return node;
  }

  async formatDisks(): Promise<void> {
    const first = this.servingNode;
    await this.#world.disk.makeFolder(first.realPath("/dev/raw"));
    for (const [index, sizeMb] of files.diskSizesMb(this.layout).entries()) {
      await using disk = await this.#world.disk.open(first.realPath(`/dev/raw/raw${index + 1}`), { create: true });
      await disk.truncate(sizeMb * 1024 * 1024);
    }
    await first.write("/home/data/dmdcr_cfg.ini", files.dcrConfigIni(this.layout, this.#seqnos));
    for (const node of this.nodes) {
      await node.write(files.example.dcrIni, files.nodeDcrIni(this.layout, node.seqno));
      await node.write("/home/data/dmasvrmal.ini", files.asmMalIni(this.#seqnos));
      await node.write(monitorIni, files.monitorIni(this.#seqnos));
    }
    await first.write("/home/data/asmcmd.txt", files.formatScript(this.layout));
    await first.run(`dmasmcmd${this.#suffix} SCRIPT_FILE=/home/data/asmcmd.txt RET_FLAG=1`);
  }

  async startGroup(type: GroupType): Promise<void> {
    await Promise.all(this.nodes.map((node) => node.start(type)));
  }

  async createDatabase(): Promise<void> {
    const first = this.servingNode;
    await first.run(`dmasmtool${this.#suffix} DCR_INI=${files.example.dcrIni}`, files.diskGroupScript(this.layout));
    await first.write("/home/data/dminit.ini", files.initIni(this.layout));
    this.#password = shownPassword(await first.run("dminit control=/home/data/dminit.ini"), files.example.user);
    for (const node of this.nodes.slice(1)) await first.copyFolder(files.configFolder(node.seqno), node, files.configFolder(node.seqno));
  }

  /** Runs one dmcssm command and returns what was printed. */
  monitor(command: string): Promise<string> {
    return this.servingNode.run(monitorLine, `${command}\nexit\n`);
  }

  /** Does everything that precedes `extend node`. */
  async prepareNode(): Promise<LocalNode> {
    const { model, addition } = await this.#planAddition();
    const added = this.node(addition.seqno);
    if (addition.logStatement !== null) await this.#execute(addition.logStatement);
    const changes = [[added.seqno, addition.ownFiles] as const, ...addition.peerFiles, ...addition.monitorFiles];
    for (const [seqno, changed] of changes) for (const { path, bytes } of changed) await this.node(seqno).write(path, bytes);
    await model.write(addition.registryFile.path, addition.registryFile.bytes);
    await this.#asmcmd(`extend dcrdisk '${files.dcrPath(this.layout)}' from '${addition.registryFile.path}'`);
    return added;
  }

  async addNode(): Promise<LocalNode> {
    return this.admitNode(await this.prepareNode());
  }

  async admitNode(added: LocalNode): Promise<LocalNode> {
    await this.#command("extend node");
    this.#seqnos = [...this.#seqnos, added.seqno].toSorted((a, b) => a - b);
    for (const type of groupTypes) await added.start(type);
    return added;
  }

  async removeNode(seqno: number): Promise<void> {
    await this.#command(`shrink node ${seqno}`);
    this.#seqnos = this.#seqnos.filter((each) => each !== seqno);
    await this.#execute(`alter database drop node logfile ${seqno}`);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#hosts.map((host) => host[Symbol.asyncDispose]()));
  }

  async #command(command: string): Promise<void> {
    const output = await this.monitor(command);
    if (/[[:]-\d+/.test(output)) throw localErrors.programFailed(command, output);
  }

  async #execute(statement: string): Promise<void> {
    await using connection = await this.servingNode.connect();
    await connection.execute(statement);
  }

  async #asmcmd(...lines: string[]): Promise<void> {
    await this.servingNode.run(`dmasmcmd${this.#suffix} RET_FLAG=1`, `${lines.join("\n")}\n`);
  }

  async #planAddition(): Promise<{ readonly model: LocalNode; readonly addition: Addition }> {
    const node = this.servingNode;
    const [disk, exported, converted] = [files.dcrPath(this.layout), "/home/data/dmdcr_cfg_bak.ini", "/home/data/dmctl.txt"];
    // An earlier attempt may have been refused.
    await this.#asmcmd(`extend dcrdisk '${disk}' cancel`, `export dcrdisk '${disk}' to '${exported}'`);
    await node.run(`dmctlcvt TYPE=1 SRC=${files.controlPath} DEST=${converted} DCR_INI=${files.example.dcrIni}`);
    const { config } = parseConfig(parseIni(await node.read(exported), exported));
    const control = parseControlText(await node.read(converted), converted);
    const nodes = await Promise.all(this.nodes.map((each) => each.files()));
    const seqno = nextSeqno(config, control);
    const place = { host: files.innerHost(seqno), serviceHost: files.outerHost(seqno) };
    const addition = planAddition({ config, control, nodes, modelSeqno: node.seqno, logSizeMb: this.layout.logSizeMb, ...place });
    return { model: node, addition };
  }
}

function createHosts(world: World, options: LocalClusterOptions, { isMirrored }: files.ExampleLayout, password: () => Secret): LocalNode[] {
  // A random subnet lets several clusters use the same ports.
  const subnet = `127.${1 + (world.random.u32() % 254)}.${world.random.u32() % 256}`;
  const { folder, hostOf = (seqno) => `${subnet}.${101 + seqno}`, signal = new AbortController().signal } = options;
  const seqnos = files.seqnosUpTo(nodesMax);
  const hosts = seqnos.flatMap((seqno) => [files.innerHost(seqno), files.outerHost(seqno)].map((host) => `${host}=${hostOf(seqno)}`));
  return seqnos.map((seqno) => {
    const env = {
      LC_ALL: "C",
      DM_HOME: "/home/data",
      DM_SVC_PATH: "/home/data/dm_svc.conf",
      DM_HOST_MAP: hosts.join(","),
      DM_PATH_MAP: `/dev/raw=${join(folder, "disks")},/home/data=${join(folder, `node${seqno}`)},/opt/dmdbms=${skeinFolder()}`,
      ...options.env,
    };
    // The kernel ends the programs if this process is killed.
    const wrapper = [...(options.wrapperOf?.(seqno) ?? []), "setpriv", "--pdeathsig", "SIGKILL"];
    return new LocalNode(world, { seqno, isMirrored, env, wrapper, signal, password });
  });
}
