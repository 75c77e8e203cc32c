import type { DcrIni } from "../../config/dcr-ini.ts";
import { endpointName, type GroupType } from "../../dcr/core/cluster-config.ts";
import { type Text, text } from "../../text.ts";
import type { Picture } from "./picture.ts";

/** One turn of the control CSS. Decisions edit `state`, which is a copy; nothing takes effect until the driver has stored it. */
export interface Round extends Picture {
  readonly settings: Pick<DcrIni, "autoOpenCheckSeconds" | "crashCheckOptCount">;
  readonly stopwatch: Stopwatch;
  /** Lines for the log and the monitors. */
  readonly notes: Text[];
}

/** Times conditions across rounds. A condition that a round does not ask about starts again. */
export class Stopwatch {
  #before = new Map<string, number>();
  #asked = new Map<string, number>();
  #elapsedSeconds = 0;

  nextRound(elapsedSeconds: number): void {
    this.#before = this.#asked;
    this.#asked = new Map();
    this.#elapsedSeconds = elapsedSeconds;
  }

  secondsOf(condition: string): number {
    const before = this.#before.get(condition);
    const seconds = before === undefined ? 0 : before + this.#elapsedSeconds;
    this.#asked.set(condition, seconds);
    return seconds;
  }
}

/** How long an expelled process has been without proof of its death. */
export function victimSeconds(stopwatch: Stopwatch, guid: number): number {
  return stopwatch.secondsOf(`victim ${guid}`);
}

export function note(round: Round, type: GroupType, en: string, zh: string = en): void {
  round.notes.push(text(`[${type}]: ${en}`, `[${type}]: ${zh}`));
}

/** `DSC1[1]` */
export function siteName({ state }: Picture, type: GroupType, seqno: number): string {
  return `${endpointName(state.config, type, seqno)}[${seqno}]`;
}

export function noteControl(round: Round, type: GroupType, seqno: number): void {
  const site = siteName(round, type, seqno);
  note(round, type, `set EP ${site} as Control Node`, `设置EP ${site}为控制节点`);
}

export function noteCommand(round: Round, type: GroupType, name: string, seqno: number, sequence: number): void {
  const site = siteName(round, type, seqno);
  note(
    round,
    type,
    `set command [${name}], target ${site}, sequence [${sequence}]`,
    `设置命令[${name}], 目标站点 ${site}, 命令序号[${sequence}]`,
  );
}

export function union(left: readonly number[], right: readonly number[]): number[] {
  return [...new Set([...left, ...right])].sort((a, b) => a - b);
}

export function without(all: readonly number[], removed: readonly number[]): number[] {
  return all.filter((each) => !removed.includes(each));
}
