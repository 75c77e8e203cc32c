/**
 * Recoveries in the metastore. A run has a small record and lists that grow with the number of regions. Lists are stored in pages;
 * the record is written last and says how many pages count, so an interrupted write leaves no trace.
 */

import type { StoreId } from "../core/model.ts";
import { pdErrors } from "../errors.ts";
import type { RecoveryPoint } from "../replication/core/measurement.ts";
import type { Metadata } from "../server/services.ts";
import { type Loss, manifestOf } from "./core/losses.ts";

/** An element of `show`. */
export interface StageOutput {
  readonly info: string;
  readonly time?: string;
  readonly actions?: Readonly<Record<string, readonly string[]>>;
  readonly details?: readonly string[];
}

export interface Lists {
  readonly stages: readonly StageOutput[];
  readonly losses: readonly Loss[];
  /** The dry run that the operator confirmed by its hash; without one, the gaps that the first reports showed. */
  readonly expected: readonly Loss[];
}

export interface RunRecord {
  readonly id: number;
  readonly state: "running" | "finished" | "failed";
  readonly failedStores: readonly StoreId[];
  readonly isAutoDetect: boolean;
  readonly planHash: string | null;
  readonly timeoutMs: number;
  readonly startedMs: number;
  readonly endedMs: number | null;
  /** A run that is still running with an error only winds down. */
  readonly error: string | null;
  /** What the DR centre lacked, if only its stores survive. */
  readonly drRecoveryPoint?: RecoveryPoint | null;
  readonly pages: Readonly<Record<keyof Lists, number>>;
}

const runsMax = 32;
const pageBytesMax = 192 * 1024;
const removedKey = "unsafe_recovery/removed_stores";
const runsPrefix = "unsafe_recovery/runs/";
const runKey = (id: number) => `${runsPrefix}${String(id).padStart(20, "0")}`;
const pagesPrefix = (id: number) => `unsafe_recovery/pages/${id}/`;

export class Journal {
  readonly #metadata: Metadata;
  /** Oldest first. */
  runs: readonly RunRecord[] = [];
  /** Kept permanently: tombstones can be removed, and these stores must still not return. */
  removedStores: readonly StoreId[] = [];

  constructor(metadata: Metadata) {
    this.#metadata = metadata;
  }

  async load(): Promise<void> {
    this.runs = (await this.#metadata.list(runsPrefix)).map(({ key, value }) => parse(key, value) as RunRecord);
    const removed = await this.#metadata.get(removedKey);
    if (removed !== null) this.removedStores = parse(removedKey, removed) as StoreId[];
  }

  async addRemovedStores(ids: Iterable<StoreId>): Promise<void> {
    const all = [...new Set([...this.removedStores, ...ids])];
    if (all.length === this.removedStores.length) return;
    await this.#metadata.put(removedKey, JSON.stringify(all));
    this.removedStores = all;
  }

  /** Saves the newest run and appends to its lists, all or nothing. */
  async save(run: RunRecord, added: Partial<Lists>): Promise<RunRecord> {
    const pages = { ...run.pages };
    for (const list of ["stages", "losses", "expected"] as const)
      for (const page of pagesOf(added[list] ?? [])) await this.#metadata.put(`${pagesPrefix(run.id)}${list}/${pages[list]++}`, page);
    const saved = { ...run, pages };
    const runs = [...this.runs.filter(({ id }) => id !== run.id), saved];
    const expired = runs.splice(0, runs.length - runsMax).flatMap(({ id }) => [runKey(id), pagesPrefix(id)]);
    await this.#metadata.transaction(
      [],
      [
        { op: "put", key: this.#metadata.keyOf(runKey(run.id)), value: JSON.stringify(saved) },
        ...expired.map((prefix) => ({ op: "delete" as const, select: { prefix: this.#metadata.keyOf(prefix) } })),
      ],
    );
    this.runs = runs;
    return saved;
  }

  async read<List extends keyof Lists>(
    run: RunRecord,
    list: List,
    isWanted = (_item: Lists[List][number]) => true,
  ): Promise<Lists[List][number][]> {
    const items: Lists[List][number][] = [];
    const decoder = new TextDecoder();
    let unfinished = "";
    for (let at = 0; at < run.pages[list]; at++) {
      const key = `${pagesPrefix(run.id)}${list}/${at}`;
      const page = await this.#metadata.get(key);
      if (page === null) throw pdErrors.malformedRecord([key]);
      const lines = decoder.decode(page, { stream: true }).split("\n");
      lines[0] = `${unfinished}${lines[0]}`;
      unfinished = lines.pop() ?? "";
      items.push(...lines.map((line) => parse(key, line) as Lists[List][number]).filter(isWanted));
    }
    return items;
  }

  async manifest(run: RunRecord, isWanted?: (loss: Loss) => boolean): Promise<Loss[]> {
    return manifestOf(await this.read(run, "expected", isWanted), await this.read(run, "losses", isWanted));
  }
}

/** UTC. */
export function timeText(ms: number): string {
  return new Date(ms).toISOString().slice(0, 23).replace("T", " ");
}

/** One line of JSON per item; a line may span pages. Made on demand, so that a long list is never in memory as one text. */
function* pagesOf(items: readonly unknown[]): Generator<Uint8Array> {
  let text = "";
  for (const [index, item] of items.entries()) {
    text += `${JSON.stringify(item)}\n`;
    if (text.length < pageBytesMax / 2 && index < items.length - 1) continue;
    const bytes = Buffer.from(text);
    text = "";
    for (let at = 0; at < bytes.length; at += pageBytesMax) yield bytes.subarray(at, at + pageBytesMax);
  }
}

function parse(key: string, json: Uint8Array | string): unknown {
  try {
    return JSON.parse(typeof json === "string" ? json : new TextDecoder().decode(json));
  } catch (error) {
    throw pdErrors.malformedRecord([key], error);
  }
}
