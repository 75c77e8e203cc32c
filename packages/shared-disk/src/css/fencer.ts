import { causeText, splitWords, TaskGroup, timeLimit } from "@skein/base";
import type { DcrIni } from "../config/dcr-ini.ts";
import type { Tool } from "../config/tool.ts";
import { groupTypes, hostOf, memberTypes } from "../dcr/core/cluster-config.ts";
import type { Seat } from "../dcr/core/cluster-state.ts";
import { killProcess, type ProcessIdentity, probeProcess } from "../dcr/process-identity.ts";
import { isSeenAlive, lateSeconds, type Picture } from "./core/picture.ts";
import { type Stopwatch, victimSeconds } from "./core/round.ts";

/** A victim that still reads its orders gets this long to log the reason and exit. */
const graceMs = 3000;
/** The CSS of the victim's host gets this long before the whole host is cut off. */
const escalationSeconds = 5;
const commandMsMax = 120_000;
const retrySeconds = 10;

/** Obtains proof that a process writes no more: from this host's kernel, or from DMDCR_FENCE_CMD. Silence is never proof. */
export class Fencer implements AsyncDisposable {
  readonly #tool: Tool;
  readonly #ini: DcrIni;
  readonly #tasks = new TaskGroup();
  readonly #fencingNodes = new Set<number>();
  #dead = new Set<number>();

  constructor(tool: Tool, ini: DcrIni) {
    this.#tool = tool;
    this.#ini = ini;
  }

  /** The guids of the processes whose fate this node knows. */
  async survey({ state, seen }: Picture): Promise<{ readonly dead: number[]; readonly alive: number[] }> {
    const beats = groupTypes.flatMap((type) => Object.values(seen[type]).flatMap((sighting) => (sighting ? [sighting.beat] : [])));
    const seats = memberTypes.flatMap((type) => [...state.groups[type].seats, ...state.groups[type].victims]);
    const known = new Map<number, ProcessIdentity>([...beats, ...seats].map(({ guid, process }) => [guid, process]));
    for (const { guid, end } of beats) if (end !== null) this.#dead.add(guid);
    // This CSS listens on the node's address, so a process of this node from another boot cannot be on a clone of the machine.
    const own = seats.filter(({ seqno }) => seqno === this.#ini.seqno).map(({ guid }) => guid);
    const alive: number[] = [];
    for (const [guid, process] of known) {
      const life = this.#dead.has(guid) ? "gone" : await probeProcess(this.#tool, process);
      if (life === "gone" || (life === "otherBoot" && own.includes(guid))) this.#dead.add(guid);
      if (life === "alive") alive.push(guid);
    }
    this.#dead = new Set([...this.#dead].filter((guid) => known.has(guid)));
    return { dead: [...this.#dead], alive };
  }

  /** Acts on the victims of a decided state, so KILL is always on the disk first. */
  async enforce(picture: Picture, stopwatch: Stopwatch, isControl: boolean): Promise<void> {
    for (const type of memberTypes)
      for (const victim of picture.state.groups[type].victims.filter(({ guid }) => !picture.dead.includes(guid))) {
        const seconds = victimSeconds(stopwatch, victim.guid);
        const isSilent = (picture.seen[type][victim.seqno]?.stillSeconds ?? 0) >= lateSeconds;
        if (isSilent || seconds * this.#tool.secondMs >= graceMs) await killProcess(this.#tool, victim.process);
        if (isControl && seconds >= escalationSeconds && !isSeenAlive(picture, victim.guid)) this.#fenceHost(picture, victim);
      }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#tasks[Symbol.asyncDispose]();
  }

  #fenceHost({ state }: Picture, { seqno }: Seat): void {
    const [program, ...args] = splitWords(this.#ini.fenceCommand ?? "") ?? [];
    if (program === undefined || this.#fencingNodes.has(seqno)) return;
    const { world, secondMs } = this.#tool;
    const host = hostOf(state.config, "ASM", seqno);
    const victims = memberTypes.flatMap((type) => state.groups[type].victims.filter((victim) => victim.seqno === seqno));
    this.#fencingNodes.add(seqno);
    this.#tasks.spawn(async (signal) => {
      const problem = await this.#run(program, [...args, host, String(seqno)], signal).catch(causeText);
      if (problem === null) for (const { guid } of victims) this.#dead.add(guid);
      world.log.warn(problem === null ? "DMDCR_FENCE_CMD has cut off a host" : "DMDCR_FENCE_CMD failed and will be repeated", {
        host,
        problem,
      });
      await world.clock.sleep(retrySeconds * secondMs, signal);
      this.#fencingNodes.delete(seqno);
    });
  }

  async #run(program: string, args: readonly string[], signal: AbortSignal): Promise<string | null> {
    const { clock, processes } = this.#tool.world;
    using limit = timeLimit(clock, commandMsMax, [signal]);
    const options = { signal: limit.signal, outputLimitBytes: 1024 };
    const { code, stderr } = await processes.run(program, args, options);
    return code === 0 ? null : `exit status ${code}: ${stderr}`;
  }
}
