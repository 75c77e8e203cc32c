/**
 * Removes many rows from a table without a key in a few scans. SQL cannot say "two copies of this row and one of that" in one
 * statement, so the target is asked first what a DELETE would hit. Only InnoDB tables may rely on a rollback instead.
 *
 * The answer locks its rows, but another source of a merged table can add equal ones before the DELETE. So each DELETE is checked.
 */

import { type ByteString, type ResultSet, withoutJsonMarks } from "@skein/mysql";
import {
  copiesIn,
  countQuery,
  deleteEach,
  hasKeyLikeColumn,
  isWholeList,
  listCondition,
  type RemovalList,
  RowFinder,
  roughCondition,
  rowChecksum,
  selectList,
} from "./core/counted-rows.ts";
import type { CountedRow } from "./core/net-changes.ts";
import { isMarked } from "./core/plan-column.ts";
import type { FoundRows } from "./core/sought-rows.ts";
import { StatementGroups } from "./core/statement-groups.ts";
import type { TablePlan } from "./core/table-plan.ts";

/** An open transaction of the target. */
export interface RowSession {
  readonly hasDeleteReturning: boolean;
  /** Counts what `execute` deletes. */
  readonly found: FoundRows;
  query(sql: ByteString): Promise<ResultSet>;
  execute(statements: readonly ByteString[]): Promise<void>;
  /** Returns how many rows the statement deleted. */
  delete(sql: ByteString): Promise<number>;
  /** A DELETE has hit other rows than were seen before it. Throws if the transaction can be tried again. */
  reportRace(plan: TablePlan): void;
}

/** A list costs two scans of the table, a single row half of one on average. */
const listRowsMin = 4;
/** Deleting a row and inserting it again costs about as much as scanning this many rows. */
const rewriteCostRows = 50;
/** Saving fewer rewrites than this is not worth scanning a table that has an index. */
const scanSurplusMin = 1_000;
/** Size of the rows reinserted per round trip. */
const restoreBytesMax = 256 * 1024;

export async function removeRows(session: RowSession, list: RemovalList): Promise<void> {
  const parsed = await copiesParsedFromText(session, list);
  await removeCopies(session, list);
  if (parsed.length > 0) await session.execute(deleteEach({ ...list, rows: parsed }));
}

/** Copies that the target lacks in their exact form. Loaded from another tool's dump, they hold what their JSON text parses to. */
async function copiesParsedFromText(session: RowSession, list: RemovalList): Promise<CountedRow[]> {
  const json = list.plan.columns.filter(({ isExactJson }) => isExactJson).map(({ sourceIndex }) => sourceIndex);
  if (json.length === 0) return [];
  const marked = { ...list, rows: list.rows.filter(({ row }) => json.some((at) => isMarked(row[at] ?? null))) };
  if (marked.rows.length === 0) return [];
  const finder = new RowFinder(marked);
  const { rows: groups } = await session.query(countQuery(list.plan, listCondition(marked)));
  const found = new Map(groups.map((group) => [finder.find(group), Number(group.at(-1))]));
  // An unidentified group may be any of the rows, which would then be removed twice.
  if (found.has(null)) return [];
  return marked.rows
    .map((counted) => ({
      row: counted.row.map((value, at) => (json.includes(at) && value !== null ? withoutJsonMarks(String(value)) : value)),
      count: counted.count - (found.get(counted) ?? 0),
    }))
    .filter(({ count }) => count > 0);
}

async function removeCopies(session: RowSession, list: RemovalList): Promise<void> {
  const { plan } = list;
  const hasIndex = plan.indexes.length > 0;
  if (list.rows.length < listRowsMin) return await session.execute(deleteEach(list));
  if (!hasIndex) {
    const canVerify = session.hasDeleteReturning && plan.scansInOrder && plan.hasSavepoints;
    const remove = canVerify && hasKeyLikeColumn(list) ? removeAndVerify : removeFirstMatches;
    if (await remove(session, list, roughCondition(list))) return;
  }
  const condition = listCondition(list);
  if (!hasIndex && (await removeFirstMatches(session, list, condition))) return;

  const { rows: groups } = await session.query(countQuery(plan, condition));
  if (groups.every((group) => group.at(-1) === "1")) return await removeAll(session, plan, condition, groups.length);
  const finder = new RowFinder(list);
  const surplus = new Map<CountedRow, number>();
  const copiesSeen = new Map<CountedRow, number>();
  let surplusCount = 0;
  for (const group of groups) {
    const row = finder.find(group);
    if (row === null || surplus.has(row)) return await session.execute(deleteEach(list));
    const copies = Math.max(0, Number(group.at(-1)) - row.count);
    copiesSeen.set(row, Number(group.at(-1)));
    surplus.set(row, copies);
    surplusCount += copies;
  }
  if (hasIndex && surplusCount >= scanSurplusMin && (await removeFirstMatches(session, list, condition))) return;

  // A row with few surviving copies is deleted with the list, and those are inserted again. One with many gets its own DELETE.
  const tableRowsMin = surplusCount + copiesIn(list);
  const { listed = [], single = [] } = Object.groupBy(surplus.keys(), (row) =>
    (surplus.get(row) ?? 0) * rewriteCostRows <= tableRowsMin ? "listed" : "single",
  );
  const listedCopies = listed.reduce((sum, row) => sum + (copiesSeen.get(row) ?? 0), 0);
  await removeAll(session, plan, listCondition({ ...list, rows: listed }), listedCopies);
  await session.execute(deleteEach({ ...list, rows: single }));
  await restore(session, { ...list, rows: listed.map((counted) => ({ row: counted.row, count: surplus.get(counted) ?? 0 })) });
}

async function removeAll(session: RowSession, plan: TablePlan, condition: ByteString, copiesSeen: number): Promise<void> {
  if (copiesSeen === 0) return;
  if ((await session.delete(`DELETE FROM ${plan.target} WHERE ${condition}`)) !== copiesSeen) session.reportRace(plan);
}

/**
 * The source changes rows in storage order, which the target mostly shares: then the first matches of a scan are exactly the copies
 * to remove, and the scan ends with them. Returns false, with nothing changed, if they are not.
 */
async function removeFirstMatches(session: RowSession, list: RemovalList, condition: ByteString): Promise<boolean> {
  const { plan } = list;
  if (!plan.scansInOrder) return false;
  // IF hides the condition from the optimizer, so both statements scan the table itself and meet its rows in the same order.
  // Each adds up its matches' checksums, from 1 so that the sum counts as true.
  const firstMatches = (sum: string) => `WHERE IF(${condition},${sum}:=${sum}+${rowChecksum(plan)},0) LIMIT ${copiesIn(list)}`;
  await session.execute(["SET @skein_seen = 1, @skein_deleted = 1"]);
  const { rows } = await session.query(
    `SELECT ${selectList(plan)} FROM ${plan.target} USE INDEX () ${firstMatches("@skein_seen")} FOR UPDATE`,
  );
  if (!isWholeList(list, rows)) return false;
  await session.execute([`DELETE FROM ${plan.target} ${firstMatches("@skein_deleted")}`]);
  if ((await session.query("SELECT @skein_seen = @skein_deleted")).rows[0]?.[0] !== "1") session.reportRace(plan);
  return true;
}

/** `removeFirstMatches` in one scan instead of two. A miss costs a rollback, so the condition should be likely to fit. */
async function removeAndVerify(session: RowSession, list: RemovalList, condition: ByteString): Promise<boolean> {
  const { plan } = list;
  await session.execute(["SAVEPOINT removal"]);
  const { rows } = await session.query(
    `DELETE FROM ${plan.target} WHERE ${condition} LIMIT ${copiesIn(list)} RETURNING ${selectList(plan)}`,
  );
  const isWhole = isWholeList(list, rows);
  if (isWhole) session.found.add(plan.target, rows.length);
  else await session.execute(["ROLLBACK TO SAVEPOINT removal"]);
  return isWhole;
}

async function restore(session: RowSession, { plan, rows, limits }: RemovalList): Promise<void> {
  let inserts = new StatementGroups(limits);
  let bytes = 0;
  for (const { row, count } of rows) {
    session.found.add(plan.target, -count);
    const rowBytes = plan.image(row).length;
    for (let left = count; left > 0; left--) {
      inserts.add("insert", plan, row);
      bytes += rowBytes;
      if (bytes < restoreBytesMax) continue;
      await session.execute(inserts.statements());
      inserts = new StatementGroups(limits);
      bytes = 0;
    }
  }
  await session.execute(inserts.statements());
}
