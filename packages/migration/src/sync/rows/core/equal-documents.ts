/** MySQL skips an update that changes nothing, and compares JSON by value for that: 10 stays where 10.0 is written. */
import type { Row } from "@skein/mysql";
import type { TablePlan } from "./table-plan.ts";

/** Writing a longer one anew costs less than reading both. */
const parsedBytesMax = 256 * 1024;

/** Whether the row has to be deleted and inserted, since the target might take the update for no change. */
export function maySeemUnchanged({ columns, isWhole, cascadesUpdates }: TablePlan, before: Row, after: Row): boolean {
  if (!isWhole) return false;
  const documents: number[] = [];
  for (const { sourceIndex: at, isDocument } of columns) {
    if (at < 0 || Object.is(before[at], after[at])) continue;
    if (isDocument) documents.push(at);
    // A value that was not logged may be the same, but if it is not, only an update would cascade.
    else if (before[at] !== undefined || cascadesUpdates) return false;
  }
  return documents.length > 0 && documents.every((at) => mayBeEqual(before[at], after[at]));
}

function mayBeEqual(one: unknown, other: unknown): boolean {
  if (typeof one !== "string" || typeof other !== "string") return one === undefined && other !== null;
  if (Math.max(one.length, other.length) > parsedBytesMax) return true;
  try {
    return isSameValue(JSON.parse(one), JSON.parse(other));
  } catch {
    // The target decides what to make of such text.
    return false;
  }
}

function isSameValue(one: unknown, other: unknown): boolean {
  if (typeof one !== "object" || typeof other !== "object" || one === null || other === null) return one === other;
  const members = Object.entries(one);
  return members.length === Object.keys(other).length && members.every(([key, value]) => isSameValue(value, Reflect.get(other, key)));
}
