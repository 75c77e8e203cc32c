/**
 * The rows of one table that are not known to be equal. While both sides change, a difference may only be a change on its way.
 * It counts once the logs have been read past the moment it was seen, without naming the row.
 *
 *   changed ──differs──▶ suspect ──logs pass, differs again──▶ differing ──logs pass──▶ confirmed
 *      ▲──────────── from any state, when a log names the row; a row that is equal leaves the ledger
 *
 * The second look is needed because a server logs a transaction just before it becomes visible.
 */
import type { Action } from "./changes.ts";
import { type Difference, kindOf, type RowKey, sizeOf } from "./rows.ts";

export interface OpenRow {
  readonly action: Action;
  /** The round that the logs must pass before the next look; 0 for a changed row. */
  readonly round: number;
  /** Null until it has differed twice. */
  readonly difference: Difference | null;
  readonly sinceMs: number;
  /** It differed, and then neither side found it by its key. Only a scan can clear it. */
  readonly isLost: boolean;
}

export interface Look {
  readonly round: number;
  /** The last round that the logs have passed. */
  readonly passed: number;
  readonly nowMs: number;
}

const actions = { "only in the target": "delete", "missing in the target": "insert", different: "update" } as const;
const rowBytes = 150;
const changed = (action: Action): OpenRow => ({ action, round: 0, difference: null, sinceMs: 0, isLost: false });
/** Shared, since a backlog names rows by the hundred thousand. */
const changedRows = { insert: changed("insert"), update: changed("update"), delete: changed("delete") };

export class Ledger {
  readonly rows = new Map<RowKey, OpenRow>();
  /** Rows that are not listed may differ too. */
  needsScan = false;
  /** A row that only the target has counts only if a log names it. */
  allowsExtraRows = false;

  /** The rows that have not been found equal since the last complete scan; null without one. */
  #unproven: Set<RowKey> | null = null;

  /** Every row was equal at some time, and none is under suspicion. A busy table always has newer changes. */
  get wasEqual(): boolean {
    return this.#unproven?.size === 0 && !this.hasSuspects;
  }

  /** Some row has differed since it last changed. */
  get hasSuspects(): boolean {
    return this.rows.values().some(({ round }) => round !== 0);
  }

  get isEmpty(): boolean {
    return !this.needsScan && this.rows.size === 0;
  }

  get sizeBytes(): number {
    let bytes = 0;
    for (const [key, { difference }] of this.rows) bytes += rowBytes + key.length + (difference === null ? 0 : sizeOf(difference));
    return bytes;
  }

  change(key: RowKey, action: Action): void {
    this.rows.set(key, changedRows[action]);
  }

  changeAll(): void {
    this.rows.clear();
    this.#unproven = null;
    this.needsScan = true;
  }

  due(passed: number): RowKey[] {
    const keys: RowKey[] = [];
    for (const [key, { round }] of this.rows) if (round <= passed) keys.push(key);
    return keys;
  }

  hasLostRowDue(passed: number): boolean {
    return this.rows.values().some(({ round, isLost }) => isLost && round <= passed);
  }

  confirmed(passed: number): { readonly difference: Difference; readonly sinceMs: number }[] {
    const found = [];
    for (const { round, difference, sinceMs } of this.rows.values())
      if (difference !== null && round <= passed) found.push({ difference, sinceMs });
    return found;
  }

  /** After a complete scan, all other rows are equal. */
  recordScan(differences: readonly Difference[], look: Look): void {
    const differing = differences.map((each) => [each.key, afterDifference(this.rows.get(each.key), each, look)] as const);
    this.rows.clear();
    for (const [key, row] of differing) this.rows.set(key, row);
    this.#unproven = new Set(this.rows.keys().filter((key) => this.#unproven?.has(key) ?? true));
  }

  /** `covered` are the keys that were looked up. `seen` are those that either side has; it may be null if none has differed yet. */
  recordLookup(covered: readonly RowKey[], differences: readonly Difference[], seen: ReadonlySet<RowKey> | null, look: Look): void {
    const differing = new Set(differences.map(({ key }) => key));
    for (const key of covered) {
      const row = this.rows.get(key);
      if (row === undefined || differing.has(key)) continue;
      if (row.round === 0 || seen === null || seen.has(key)) {
        this.rows.delete(key);
        this.#unproven?.delete(key);
      } else this.rows.set(key, { ...row, round: look.round, difference: null, isLost: true });
    }
    for (const difference of differences) this.rows.set(difference.key, afterDifference(this.rows.get(difference.key), difference, look));
  }

  /** Lists rows that were found unequal on the side, and need a look of their own. */
  suspect(differences: readonly Difference[], look: Look): void {
    for (const each of differences) if (!this.rows.has(each.key)) this.rows.set(each.key, afterDifference(undefined, each, look));
  }
}

function afterDifference(row: OpenRow | undefined, difference: Difference, { round, passed, nowMs }: Look): OpenRow {
  if (row === undefined || row.round === 0)
    return { action: row?.action ?? actions[kindOf(difference)], round, difference: null, sinceMs: nowMs, isLost: false };
  if (row.round > passed) return row;
  return { ...row, difference, round: row.difference === null ? round : row.round };
}
