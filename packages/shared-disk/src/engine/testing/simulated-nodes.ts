import { assert } from "@skein/base";
import { Simulation } from "@skein/sim";
import type { View } from "../../dcr/core/view.ts";
import { PageFile } from "../../pages/page-file.ts";
import { recover } from "../../redo/recover.ts";
import { countPages, type PageCounts } from "./count-pages.ts";
import { watchInvariants } from "./invariants.ts";
import { faultless, MemoryDatabase } from "./memory-database.ts";
import { type NodeSettings, SimulatedNode } from "./simulated-node.ts";

export interface NodesSettings extends NodeSettings {
  readonly seed: number;
  readonly nodeCount: number;
  readonly logFileBytes: number;
  readonly hasMirrors?: boolean;
  /** For tests that give up commits, which the invariants would not let pass. */
  readonly isUnwatched?: boolean;
  /** How long a view may take to reach a member. */
  readonly viewDelayMsMax: number;
}

const defaults: NodesSettings = { seed: 1, nodeCount: 2, logFileBytes: 1 << 20, cacheBytes: 1 << 20, diskDelayMsMax: 1, viewDelayMsMax: 5 };

export async function startNodes(settings: Partial<NodesSettings> = {}): Promise<SimulatedNodes> {
  const nodes = new SimulatedNodes({ ...defaults, ...settings });
  await nodes.database.create(nodes.simulation.world("dminit"));
  if (!settings.isUnwatched) watchInvariants(nodes);
  await nodes.start();
  await nodes.settle();
  return nodes;
}

/** Engines on simulated disks. It plays the part of CSS, and keeps exactly the promises of `View`. */
export class SimulatedNodes {
  readonly simulation: Simulation;
  readonly database: MemoryDatabase;
  /** Nodes read them when they start. */
  settings: NodesSettings;
  /** The first is the control node. */
  members: SimulatedNode[] = [];
  /** The latest process of each seqno. */
  readonly processes = new Map<number, SimulatedNode>();
  readonly #unfinished = new Set<SimulatedNode>();
  #view: View | undefined;

  constructor(settings: NodesSettings) {
    this.settings = settings;
    this.simulation = new Simulation({ seed: settings.seed });
    this.database = new MemoryDatabase(settings.nodeCount, settings.logFileBytes, settings.hasMirrors);
  }

  get isSettled(): boolean {
    return this.#unfinished.size === 0;
  }

  get absent(): number[] {
    return [...this.database.logs.keys()].filter((seqno) => !this.members.some((member) => member.seqno === seqno));
  }

  node(seqno: number): SimulatedNode {
    const node = this.processes.get(seqno);
    assert(node !== undefined, `node ${seqno} was started`);
    return node;
  }

  async start(seqnos = this.absent): Promise<void> {
    assert(this.members.length === 0, "a start view has only new members");
    for (const seqno of seqnos) this.members.push(await this.#spawn(seqno));
    this.#announce("start", seqnos);
  }

  async join(seqno: number): Promise<void> {
    assert(this.isSettled, "a join waits for the view before it");
    this.members.push(await this.#spawn(seqno));
    this.#announce("join", [seqno]);
  }

  /** Fences the victims, and the nodes whose first view is interrupted. Then the others recover. */
  expel(...victims: readonly SimulatedNode[]): void {
    const newcomers = this.isSettled ? [] : (this.#view?.joined ?? []).map((seqno) => this.node(seqno));
    for (const node of [...victims, ...newcomers]) node.state = "fenced";
    this.members = this.members.filter(({ state }) => state !== "fenced");
    this.#announce("crash", []);
  }

  crash(...victims: readonly SimulatedNode[]): void {
    for (const victim of victims) victim.kill();
    this.expel(...victims);
  }

  cutPower(): void {
    this.crash(...this.members);
    for (const file of [this.database.data, ...this.database.logs.flat()]) file.cutPower(this.simulation.random);
  }

  /** Waits until every member has finished the view, or one has halted. */
  settle(): Promise<void> {
    return this.simulation.run({ until: () => this.isSettled || this.members.some(({ haltedBy }) => haltedBy !== undefined) });
  }

  async restart(): Promise<void> {
    this.cutPower();
    await this.start();
    await this.settle();
  }

  /** Ends all nodes and recovers once more, which brings the data file up to date. */
  async countPages(): Promise<PageCounts> {
    this.cutPower();
    const world = this.simulation.world("check");
    const { data, logs } = this.database.open(faultless(world));
    const file = await PageFile.open(data);
    await recover(file, await logs(), { world });
    return countPages(file);
  }

  async #spawn(seqno: number): Promise<SimulatedNode> {
    this.processes.get(seqno)?.kill();
    const node = new SimulatedNode(this.simulation, seqno, this.settings);
    this.processes.set(seqno, node);
    await this.simulation.complete(node.start(this.database, this.settings));
    return node;
  }

  #announce(kind: View["kind"], joined: readonly number[]): void {
    const seqnos = this.members.map(({ seqno }) => seqno);
    const lost = this.#view?.members.filter((seqno) => !seqnos.includes(seqno)) ?? [];
    const members = seqnos.toSorted((a, b) => a - b);
    const view = { number: (this.#view?.number ?? 0) + 1, kind, members, control: seqnos[0] ?? 0, joined, lost };
    this.#view = view;
    this.#unfinished.clear();
    for (const node of this.members) {
      this.#unfinished.add(node);
      const enter = async () => {
        await node.enter(view);
        if (this.#view === view && node.haltedBy === undefined) this.#unfinished.delete(node);
      };
      node.clock.timer(this.simulation.random.float() * this.settings.viewDelayMsMax, () => void enter());
    }
  }
}
