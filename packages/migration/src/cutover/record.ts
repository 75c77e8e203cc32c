/** A cutover's state in the metadata store. Each phase is stored before its effects, so any master can continue or undo it. */
import { type Metastore, textOf } from "@skein/metastore";
import type { LogMark } from "../compare/change-log.ts";
import { backSuffix } from "../config/way-back-names.ts";
import { dmErrors } from "../errors.ts";
import { keys } from "../wire/keys.ts";
import type { StoredPhase } from "./core/messages.ts";

export interface CutoverRecord {
  readonly phase: StoredPhase;
  readonly back: boolean;
  readonly hasHook: boolean;
  /** The sources that this cutover made read-only, and an undo makes writable. */
  readonly frozen: readonly string[];
  readonly frozenAtMs: number;
  /** From `hook` on: where the logs ended when both sides were equal. The sources', then the target's if it has one. */
  readonly equalAt: readonly LogMark[];
  /** From `hook` on: the stored configuration of the subtask that will replicate in the opposite direction. */
  readonly wayBack: string | null;
  /** From `hook` on: whether the new side was read-only, as after an earlier cutover. */
  readonly unfreezesTarget: boolean;
  /** From `finishing` on: tables that were written on the old side after `equalAt`. */
  readonly lateTables: readonly string[];
  /** What was compared, in words. */
  readonly summary: string;
  /** The finished cutover that an undo returns to. */
  readonly previous: CutoverRecord | null;
}

export interface RecordStore {
  readonly value: CutoverRecord | null;
  /** Throws if anybody else has written since, which stops a replaced run before its next effect. */
  save(record: CutoverRecord | null): Promise<void>;
}

export async function openRecord(store: Metastore, task: string): Promise<RecordStore> {
  const key = keys.cutover(task);
  const item = await store.get(key);
  let value = item === null ? null : (JSON.parse(textOf(item)) as CutoverRecord);
  let revision = item?.modRevision ?? 0;
  return {
    get value() {
      return value;
    },
    save: async (record) => {
      const result = await store.txn({
        compare: [{ key, target: "modRevision", is: "=", value: revision }],
        success: [record === null ? { op: "delete", select: { key } } : { op: "put", key, value: JSON.stringify(record) }],
      });
      if (!result.succeeded) throw dmErrors.cutoverState([task, "is being cut over by another command"]);
      value = record;
      revision = record === null ? 0 : result.revision;
    },
  };
}

/** The cutover whose way back this task is; null for any other task. */
export async function ownerOfWayBack(store: Metastore, name: string): Promise<{ task: string; record: CutoverRecord } | null> {
  if (!name.endsWith(backSuffix)) return null;
  const task = name.slice(0, -backSuffix.length);
  const { value: record } = await openRecord(store, task);
  if (record === null) return null;
  return record.back || (record.wayBack ?? record.previous?.wayBack ?? null) !== null ? { task, record } : null;
}

export function describeRecord(record: CutoverRecord | null): string {
  if (record === null) return "has not been cut over";
  if (record.phase === "done") return `was cut ${record.back ? "back" : "over"} at ${new Date(record.frozenAtMs).toISOString()}`;
  const ways = `run \`cutover${record.back ? " --back" : ""}\` again${record.phase === "finishing" ? "" : ", or `cutover --abort`"}`;
  return `is in the middle of a cutover (phase ${record.phase}): ${ways}`;
}
