import { assert, type World } from "@skein/base";
import type { Simulation } from "@skein/sim";
import type { View } from "../../dcr/core/view.ts";
import { openEngine } from "../open-engine.ts";
import type { EngineOptions, SharedEngine } from "../options.ts";
import type { MemoryDatabase } from "./memory-database.ts";
import type { Attachment } from "./memory-file.ts";

export interface NodeSettings extends Pick<EngineOptions, "cacheBytes" | "archive" | "isSalvaging"> {
  readonly diskDelayMsMax: number;
}

/** One life of a dmserver's engine. */
export class SimulatedNode implements Attachment {
  readonly seqno: number;
  readonly name: string;
  readonly world: World;
  readonly random;
  readonly clock;
  readonly diskClock;
  readonly delayMsMax: number;
  /** A fenced process may still run, and talk to whoever listens. */
  state: "running" | "killed" | "fenced" = "running";
  /** It has finished a view, so it takes clients. */
  isOpen = false;
  isDiskBroken = false;
  /** Why the engine has given up. */
  haltedBy: unknown;
  readonly #simulation: Simulation;
  #engine: SharedEngine | undefined;
  #view = 0;
  #changing = new AbortController();

  constructor(simulation: Simulation, seqno: number, settings: NodeSettings) {
    this.#simulation = simulation;
    this.seqno = seqno;
    this.name = `node${seqno}`;
    this.world = simulation.world(this.name);
    this.random = this.world.random;
    this.clock = this.world.clock;
    this.diskClock = simulation.world("disks").clock;
    this.delayMsMax = settings.diskDelayMsMax;
  }

  readonly isFenced = (): boolean => this.state === "fenced";
  readonly fails = (): boolean => this.isDiskBroken;

  get engine(): SharedEngine {
    assert(this.#engine !== undefined, "the node has started");
    return this.#engine;
  }

  async start(database: MemoryDatabase, settings: NodeSettings): Promise<void> {
    const { world, seqno } = this;
    const addressOf = (peer: number) => ({ host: `node${peer}`, port: 9340 });
    const halt = (error: unknown) => void (this.haltedBy ??= error);
    this.#engine = await openEngine({ ...settings, ...database.open(this), world, seqno, addressOf, halt });
  }

  /** As a member's agent does: a newer view cancels the one before, or takes its place if that was not yet seen. */
  async enter(view: View): Promise<void> {
    if (view.number < this.#view) return;
    this.#view = view.number;
    this.#changing.abort();
    this.#changing = new AbortController();
    const { signal } = this.#changing;
    try {
      await this.engine.changeView(view, signal);
      this.isOpen = true;
    } catch (error) {
      if (!signal.aborted) this.haltedBy ??= error;
    }
  }

  /** Writes that the disks have accepted may still land. */
  kill(): void {
    if (this.state === "running") this.state = "killed";
    this.#simulation.crash(this.name);
  }
}
