/** The building blocks of job plans. */

import { type CatalogChange, type Gate, primaryKeyId, type TableEntry } from "../../catalog/entry.ts";
import { counterIdOf } from "../../catalog/table.ts";
import type { JobPlan, Phases, Step, TableData } from "../job.ts";
import type { Draft, FullName } from "./draft.ts";

export const publish = (change: CatalogChange, filledTable?: number): Step[] => [
  { kind: "publish", ...change, filledTable },
  { kind: "sync" },
];
export const publishTable = (entry: TableEntry, filledTable?: number): Step[] => publish({ put: [entry], remove: [] }, filledTable);
export const setGate = (gate: Gate): Step[] => [{ kind: "gate", gate }, { kind: "sync" }];

function dataOf(entry: TableEntry): TableData {
  return {
    tableId: entry.id,
    indexIds: entry.indexes.map(({ id }) => id).filter((id) => id !== primaryKeyId),
    withRows: true,
    counterId: counterIdOf(entry),
  };
}

/**
 * Applies the draft in one step, at a moment when no transaction uses the tables it touches. `setUp` runs before that moment, when the new
 * table's key spaces exist.
 */
export function swapPhases(draft: Draft, setUp: readonly Step[] = []): Phases {
  const { change, touchedTables } = draft;
  const created = change.put.flatMap((entry) => (entry.kind === "table" && entry.id === draft.newId ? [dataOf(entry)] : []));
  const dropped = touchedTables.filter(({ id }) => change.remove.includes(id)).map(dataOf);
  const filledTable = dropped.length > 0 || setUp.some(({ kind }) => kind === "select") ? created[0]?.tableId : undefined;
  return {
    prepare: [{ kind: "allocate", tables: created }, ...setUp, ...(touchedTables.length > 0 ? setGate("closed") : [])],
    commit: [...publish(change, filledTable), { kind: "discard", tables: dropped }],
    undo: [...setGate("open"), { kind: "discard", tables: created }],
  };
}

export function jobPlan(draft: Draft, type: string, { database, name }: FullName, phases: Phases = swapPhases(draft)): JobPlan {
  return { subject: { type, database, table: name }, phases, tableIds: draft.touchedTables.map(({ id }) => id) };
}
