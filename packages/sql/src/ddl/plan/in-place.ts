/**
 * The steps of a change that leaves the records where they are. Servers are never more than one step apart, so an index passes through
 * `deleteOnly` and `writeOnly` on its way in and out, and a column through `writeOnly`.
 */

import { columnTypeOf, zeroValue } from "@skein/expression";
import { tableOf } from "../../catalog/build-schema.ts";
import type { CatalogChange, StoredIndex, TableEntry } from "../../catalog/entry.ts";
import type { IndexState } from "../../catalog/table.ts";
import { counterIdOf } from "../../catalog/table.ts";
import type { Phases, Step, TableData } from "../job.ts";
import { publish, publishTable, setGate } from "./steps.ts";

export interface InPlaceChange {
  readonly before: TableEntry;
  readonly after: TableEntry;
  /** Runs once the new indexes are complete. */
  readonly finalSteps: readonly Step[];
  /** For forms that cannot coexist: applied while no transaction uses the table. */
  readonly swap: CatalogChange | undefined;
}

export function inPlacePhases({ before, after, finalSteps, swap }: InPlaceChange): Phases {
  const [added, dropped] = [dataOnlyIn(after, before), dataOnlyIn(before, after)];
  // Ids stay used even if the job is rolled back.
  const original = { ...before, lastColumnId: after.lastColumnId, lastIndexId: after.lastIndexId };
  const filledTable = added.indexIds.length > 0 ? before.id : undefined;
  const prepare: Step[] = [{ kind: "allocate", tables: [added] }, ...publishTable(withPartsOf(after, original, "deleteOnly"))];
  if (filledTable !== undefined) {
    prepare.push(...publishTable(withPartsOf(after, original, "writeOnly")));
    prepare.push({ kind: "fill", tableId: before.id, indexIds: added.indexIds }, ...setGate("draining"));
  }
  prepare.push(...finalSteps, ...(swap === undefined ? [] : setGate("closed")));
  return {
    prepare,
    commit: [
      ...(swap === undefined ? retire(before, after, filledTable) : publish(swap, filledTable)),
      { kind: "discard", tables: [dropped] },
    ],
    undo: [...publishTable(original), { kind: "discard", tables: [added] }],
  };
}

function retire(before: TableEntry, after: TableEntry, filledTable: number | undefined): Step[] {
  const first = withPartsOf(before, after, "writeOnly");
  const steps = publishTable(first, filledTable);
  const dropsIndex = first.indexes.length > after.indexes.length;
  if (dropsIndex) steps.push(...publishTable(withPartsOf(before, after, "deleteOnly")));
  if (dropsIndex || first.writeOnlyColumns.length > 0) steps.push(...publishTable(after));
  return steps;
}

/** `visible`, with the columns and indexes that only `other` has as hidden parts. */
function withPartsOf(other: TableEntry, visible: TableEntry, state: IndexState): TableEntry {
  const writeOnlyColumns = tableOf(other)
    .columns.filter(({ id }) => !visible.columns.some((column) => column.id === id))
    .map(({ id, type, nullable, missingValue }) => ({
      id,
      type: columnTypeOf(type),
      missingValue: missingValue ?? (nullable ? null : zeroValue(type)),
    }));
  const hidden = indexesOnlyIn(other, visible).map((index) => ({ ...index, state }));
  return { ...visible, writeOnlyColumns, indexes: [...visible.indexes, ...hidden] };
}

function indexesOnlyIn(entry: TableEntry, other: TableEntry): StoredIndex[] {
  return entry.indexes.filter(({ id }) => !other.indexes.some((index) => index.id === id));
}

function dataOnlyIn(entry: TableEntry, other: TableEntry): TableData {
  const counterId = entry.counterId === other.counterId ? undefined : counterIdOf(entry);
  return { tableId: entry.id, indexIds: indexesOnlyIn(entry, other).map(({ id }) => id), withRows: false, counterId };
}
