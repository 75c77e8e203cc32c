/** What clients of the isolation tests observed, and the anomalies in it. */

export const initialBalance = 1000;

export interface Transfer {
  readonly id: number;
  /** `unknown` from sending COMMIT until its answer. */
  outcome: "failed" | "unknown" | "committed";
}

/** One snapshot of the bank. */
export interface Audit {
  readonly balances: readonly number[];
  readonly balancesByIndex: readonly number[];
  /** By account: the sum of its entries in the ledger. */
  readonly booked: readonly number[];
}

/** One snapshot of counters that are incremented independently. */
export interface CounterRead {
  /** The distinct values in the rows of each counter. */
  readonly values: readonly number[];
  /** The increments that were acknowledged before the read began. */
  readonly atLeast: readonly number[];
  /** The increments that had been sent, and not refused, when it ended. */
  readonly atMost: readonly number[];
}

export interface History {
  readonly transfers: Transfer[];
  readonly audits: Audit[];
  readonly counterReads: CounterRead[];
  /** Of one counter each, under autocommit. The server takes no snapshot for them. */
  readonly pointReads: CounterRead[];
}

const sum = (values: readonly number[]) => values.reduce((total, value) => total + value, 0);
const isWithin = (lower: readonly number[], upper: readonly number[]) => lower.every((value, at) => value <= (upper[at] as number));

/** `ledger` has the ids of the transfers that are in the database at the end. */
export function findAnomalies({ transfers, audits, counterReads, pointReads }: History, ledger: ReadonlySet<number>): string[] {
  const found: string[] = [];
  const report = (anomaly: string, evidence: unknown) => found.push(`${anomaly}: ${JSON.stringify(evidence)}`);
  for (const transfer of transfers) {
    if (transfer.outcome === "committed" && !ledger.has(transfer.id)) report("lost commit", transfer);
    if (transfer.outcome === "failed" && ledger.has(transfer.id)) report("failed transaction took effect", transfer);
  }
  for (const audit of audits) {
    const { balances, balancesByIndex, booked } = audit;
    if (sum(booked) !== 0 || String(balances) !== String(booked.map((amount) => initialBalance + amount))) report("wrong balance", audit);
    if (String(balances) !== String(balancesByIndex)) report("index differs", audit);
  }
  for (const read of [...counterReads, ...pointReads]) {
    if (read.values.length !== read.atLeast.length) report("partial commit", read);
    else if (!isWithin(read.atLeast, read.values)) report("stale read", read);
    else if (!isWithin(read.values, read.atMost)) report("repeated write", read);
  }
  const ordered = counterReads.toSorted((a, b) => sum(a.values) - sum(b.values));
  for (const [at, read] of ordered.entries()) {
    if (!isWithin(ordered[at - 1]?.values ?? [], read.values)) report("long fork", [ordered[at - 1], read]);
  }
  return found;
}
