import type { World } from "@skein/base";
import type { View } from "../../dcr/core/view.ts";
import { formatLog } from "../../redo/log-ring.ts";
import { createDatabase } from "../create-database.ts";
import { openEngine } from "../open-engine.ts";
import type { EngineOptions, SharedEngine } from "../options.ts";
import { MemoryFile } from "./memory-file.ts";

interface Settings extends Pick<EngineOptions, "addressOf" | "cacheBytes" | "archive"> {
  readonly worldOf: (seqno: number) => World;
  readonly delayMsMax: number;
  readonly logFileBytes: number;
}

/** Up to three engines on files in memory. The test plays the part of CSS. */
export class TestDatabase {
  /** The first is the control node. */
  readonly engines = new Map<number, SharedEngine>();
  readonly data = new MemoryFile(0);
  readonly logs: MemoryFile[][];
  readonly #settings: Settings;
  #viewCount = 0;
  #changing = new AbortController();

  constructor(settings: Settings) {
    this.#settings = settings;
    this.logs = [0, 1, 2].map(() => [0, 1].map(() => new MemoryFile(settings.logFileBytes)));
  }

  async create(): Promise<void> {
    const world = this.#settings.worldOf(0);
    await createDatabase(world, this.data.open(world, 0), 4096);
    for (const files of this.logs)
      await formatLog(
        world,
        files.map((file) => file.open(world, 0)),
      );
  }

  engine(seqno: number): SharedEngine {
    return this.engines.get(seqno) as SharedEngine;
  }

  async open(seqno: number): Promise<void> {
    const world = this.#settings.worldOf(seqno);
    const open = (file: MemoryFile) => file.open(world, this.#settings.delayMsMax);
    const logs = async () => new Map(this.logs.map((files, owner) => [owner, files.map(open)]));
    const halt = (error: unknown) => {
      throw error;
    };
    this.engines.set(seqno, await openEngine({ ...this.#settings, world, seqno, data: open(this.data), logs, halt }));
  }

  async add(...seqnos: number[]): Promise<void> {
    const kind = this.engines.size === 0 ? "start" : "join";
    for (const seqno of seqnos) await this.open(seqno);
    await this.changeView(kind, seqnos);
  }

  /** The members learn of the view at different times. */
  async changeView(kind: View["kind"], joined: number[] = []): Promise<void> {
    this.#changing.abort();
    this.#changing = new AbortController();
    const { signal } = this.#changing;
    const members = [...this.engines.keys()];
    const view = { number: ++this.#viewCount, kind, members, control: members[0] ?? 0, joined, lost: [] };
    const changes = [...this.engines].map(async ([seqno, engine]) => {
      await this.#settings.worldOf(seqno).clock.sleep(((seqno + view.number) % 3) * 4 * this.#settings.delayMsMax);
      await engine.changeView(view, signal);
    });
    await Promise.all(changes).catch((error: unknown) => {
      if (error !== signal.reason) throw error;
    });
  }
}
