import { assert } from "@skein/base";

export type Rows = ReadonlyMap<string, string>;

/** A transaction that has asked to commit. It writes its receipt, so a snapshot tells which ones it contains. */
export interface Attempt {
  readonly receipt: string;
  /** What it read of the keys that it changes. */
  readonly reads: ReadonlyMap<string, string | null>;
  readonly writes: ReadonlyMap<string, string | null>;
  /** Acknowledged or seen by a reader; refused, or missing after its node's crash; or neither so far. */
  fate: "committed" | "failed" | "open";
  /** Its node has been fenced. */
  readonly isOrphan: () => boolean;
}

/** A single copy of the data. Transactions that share a key ask to commit in the order in which they take effect. */
export class BankModel {
  readonly attempts: Attempt[] = [];

  /** Call before a snapshot is taken. The result checks all the rows of that snapshot. */
  expect(isRecovered: boolean): (rows: Rows) => void {
    const due = this.attempts.filter(({ fate }) => fate === "committed");
    const decided = isRecovered ? this.attempts.filter(({ isOrphan }) => isOrphan()) : [];
    return (rows) => {
      for (const { receipt } of due) assert(rows.has(receipt), `the committed ${receipt} is not lost`);
      const visible = this.attempts.filter(({ receipt }) => rows.has(receipt));
      for (const attempt of visible) this.settle(attempt, "committed");
      for (const attempt of decided) if (!rows.has(attempt.receipt)) this.settle(attempt, "failed");
      const expected = replay(visible);
      for (const key of new Set([...rows.keys(), ...expected.keys()]))
        assert(rows.get(key) === expected.get(key), `${short(key)} is ${short(expected.get(key))}, not ${short(rows.get(key))}`);
    };
  }

  settle(attempt: Attempt, fate: "committed" | "failed"): void {
    assert(attempt.fate === "open" || attempt.fate === fate, `${attempt.receipt} has not both committed and failed`);
    attempt.fate = fate;
  }
}

function replay(attempts: readonly Attempt[]): Rows {
  const rows = new Map<string, string>();
  for (const { receipt, reads, writes } of attempts) {
    for (const [key, value] of reads) assert(value === (rows.get(key) ?? null), `${receipt} overwrites no change of ${short(key)} unseen`);
    for (const [key, value] of writes) {
      if (value === null) rows.delete(key);
      else rows.set(key, value);
    }
  }
  return rows;
}

const short = (text: string | undefined) => text?.slice(0, 24) ?? "missing";
