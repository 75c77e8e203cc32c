/**
 * A server uses its copy of the schema under a lease. A schema change waits for every lease record, and may delete only those that have
 * expired. No commit takes effect after its lease's expiry, so a frozen server cannot write under a schema that the others have left.
 */
import type { Clock } from "@skein/base";
import type { Engine } from "../engine/engine.ts";
import type { Reader } from "../engine/storage.ts";
import { transact } from "../engine/transact.ts";
import { encodeRecord, readFolder, recordKey } from "./records.ts";

const leaseFolder = "catalog/leases";

export interface ServerReport {
  /** The server's address, for messages. */
  readonly server: string;
  /** The catalog version that new statements use. */
  readonly version: number;
  /** Tables that open transactions still use in an older form. */
  readonly busyTables: readonly number[];
  /** The table locks that no transaction is in the way of. Absent if the server's release does not know them. */
  readonly honoredLocks?: readonly string[];
}

export interface LeaseRecord extends ServerReport {
  readonly id: number;
  readonly expiresMs: number;
}

export class Lease {
  readonly id: number;
  /** The record was deleted, so schema changes no longer wait for this lease. */
  isLost = false;
  readonly #engine: Engine;
  readonly #clock: Clock;
  #expiresMs = 0;
  #validUntilMs = Number.NEGATIVE_INFINITY;

  constructor(id: number, engine: Engine, clock: Clock) {
    this.id = id;
    this.#engine = engine;
    this.#clock = clock;
  }

  /** The latest time of the cluster's clock at which a commit may take effect. */
  get deadlineMs(): number {
    return this.isLost ? 0 : this.#expiresMs;
  }

  get isValid(): boolean {
    return !this.isLost && this.#clock.monotonicMs() < this.#validUntilMs;
  }

  /** An expired lease can be renewed as long as its record exists: no schema change has skipped it. Returns the cluster's time. */
  async renew(report: ServerReport, durationMs: number, signal: AbortSignal): Promise<number> {
    const askedAtMs = this.#clock.monotonicMs();
    const nowMs = await this.#engine.cluster.now();
    const record: LeaseRecord = { ...report, id: this.id, expiresMs: nowMs + durationMs };
    const key = recordKey(leaseFolder, this.id);
    await transact(this.#engine.storage, async (transaction) => {
      transaction.startStatement({ signal });
      if (this.#expiresMs > 0 && (await transaction.snapshot().get(key)) === null) this.isLost = true;
      else transaction.put(key, encodeRecord(record));
    });
    if (this.isLost) return nowMs;
    this.#expiresMs = record.expiresMs;
    // The margin covers a cluster clock that lags or advances in steps.
    this.#validUntilMs = askedAtMs + durationMs * 0.9;
    return nowMs;
  }

  async resign(): Promise<void> {
    this.isLost = true;
    await transact(this.#engine.storage, (transaction) => transaction.delete(recordKey(leaseFolder, this.id)));
  }
}

export const readLeases = (reader: Reader): Promise<LeaseRecord[]> => readFolder(reader, leaseFolder);

/** Deletes the leases of servers that provably cannot commit any more, so that no schema change waits for their expiry. */
export function evictFenced(engine: Pick<Engine, "storage">, isFenced: (lease: LeaseRecord) => boolean): Promise<void> {
  return transact(engine.storage, async (transaction) => {
    for (const { id } of (await readLeases(transaction.snapshot())).filter(isFenced)) transaction.delete(recordKey(leaseFolder, id));
  });
}

/** Deletes the expired leases that are in the way, and returns all others. A deletion and a renewal conflict, so only one of them succeeds. */
export async function evictExpired(engine: Engine, isInTheWay: (lease: LeaseRecord) => boolean): Promise<LeaseRecord[]> {
  const nowMs = await engine.cluster.now();
  return transact(engine.storage, async (transaction) => {
    const leases = await readLeases(transaction.snapshot());
    const evicted = leases.filter((lease) => lease.expiresMs < nowMs && isInTheWay(lease));
    for (const { id } of evicted) transaction.delete(recordKey(leaseFolder, id));
    return leases.filter((lease) => !evicted.includes(lease));
  });
}
