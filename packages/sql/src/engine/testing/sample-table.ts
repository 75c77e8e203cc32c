import {
  bigintType,
  defaultEvalSettings,
  type EvalContext,
  encodeIndexValue,
  encodeRow,
  indexSpace,
  intHandle,
  keyPartEncoder,
  prefixRange,
  recordSpace,
} from "@skein/expression";
import type { Engine } from "../engine.ts";
import { transact } from "../transact.ts";

/** Two SQL servers of one database. */
export type EnginePair = () => readonly [Engine, Engine];

export const plainInputs: EvalContext = { ...defaultEvalSettings, parameters: [], warn: () => {} };
export const rowOf = (amount: number): string => encodeRow([1], [amount]);

/** A new table with one indexed integer column. Row `id` starts with the value `id`. */
export async function sampleTable({ storage, cluster }: Engine, rowCount: number) {
  const id = Number(await cluster.allocateIds("sample tables", 1));
  const spaces = [recordSpace(id), indexSpace(id, 1)] as const;
  const key = (rowId: number) => spaces[0] + intHandle(rowId);
  const entry = (rowId: number, amount: number): [key: string, value: string] => [
    spaces[1] + keyPartEncoder(bigintType)(amount) + intHandle(rowId),
    encodeIndexValue(intHandle(rowId), [1], [amount]),
  ];
  await storage.createSpaces(spaces);
  await transact(storage, (transaction) => {
    for (let rowId = 0; rowId < rowCount; rowId++) transaction.put(key(rowId), rowOf(rowId));
  });
  return { id, spaces, key, entry, records: prefixRange(spaces[0]), entries: prefixRange(spaces[1]) };
}

export async function collect<T>(batches: AsyncIterable<readonly T[]>): Promise<T[]> {
  const all: T[] = [];
  for await (const batch of batches) {
    if (batch.length === 0) throw new Error("a reader returned an empty batch");
    for (const item of batch) all.push(item);
  }
  return all;
}
