import type { TransactionOptions } from "@skein/sql";
import { readAll } from "./bank.ts";
import type { Rows } from "./bank-model.ts";
import type { SimulatedNodes } from "./simulated-nodes.ts";

export function rowsOf(prefix: string, count: number, valueBytes: number): Map<string, string> {
  const keys = Array.from({ length: count }, (_, row) => prefix + String(row).padStart(6, "0"));
  return new Map(keys.map((key) => [key, key.padEnd(valueBytes, key)]));
}

/** One transaction. Null deletes. */
export function write(nodes: SimulatedNodes, seqno: number, rows: Iterable<readonly [string, string | null]>): Promise<void> {
  const transaction = nodes.node(seqno).engine.storage.begin({ isOptimistic: true });
  for (const [key, value] of rows) {
    if (value === null) transaction.delete(key);
    else transaction.put(key, value);
  }
  return nodes.simulation.complete(transaction.commit());
}

export async function read(nodes: SimulatedNodes, seqno: number, options: TransactionOptions = {}): Promise<Rows> {
  const transaction = nodes.node(seqno).engine.storage.begin(options);
  try {
    return await nodes.simulation.complete(readAll(transaction.snapshot()));
  } finally {
    await transaction.rollback();
  }
}
