/** Fills the table of CREATE TABLE … SELECT in many small transactions. Nobody sees the table until it is complete. */
import { assert } from "@skein/base";
import type { Row } from "@skein/expression";
import { type ByteString, parseSqlQuery } from "@skein/mysql";
import { tableOf } from "../../catalog/build-schema.ts";
import { decodeRecord, encodeRecord } from "../../catalog/records.ts";
import { findColumn } from "../../catalog/table.ts";
import type { SessionContext } from "../../context/context.ts";
import type { Transaction } from "../../engine/storage.ts";
import { readRows } from "../../execute/run-query.ts";
import { prepareQuery } from "../../plan/prepare-query.ts";
import { rowInserter } from "../../write/insert-rows.ts";
import { ddlErrors } from "../errors.ts";
import type { SelectStep } from "../job.ts";
import type { Progress } from "../job-records.ts";
import type { BatchOptions } from "./batches.ts";

export async function storeSelected(
  { target, sql, database, isReadCommitted = false }: SelectStep,
  session: SessionContext,
  options: BatchOptions & { readonly progressKey: ByteString },
): Promise<void> {
  const { world, engine, signal, deadlineMs, progressKey } = options;
  const context = { ...session, database, evaluation: { ...session.evaluation, strict: session.settings.isStrict } };
  const { plan, columns } = prepareQuery(parseSqlQuery(sql), context, { readsLatest: true });
  const given = columns.map(({ name, type }) => {
    const column = findColumn(tableOf(target), name);
    assert(column !== undefined, "the table was made from the query's columns");
    return { column, type };
  });
  const insert = rowInserter(tableOf(target), given, context);
  const store = async (rows: readonly Row[], from: number) => {
    const transaction = engine.storage.begin({ isOptimistic: true });
    try {
      transaction.startStatement({ signal });
      await advance(transaction, progressKey, { from, to: from + rows.length });
      await insert(rows, { ...context, transaction });
      await transaction.finishStatement();
      await transaction.commit({ deadlineMs });
    } finally {
      await transaction.rollback();
    }
  };
  const transaction = engine.storage.begin({ isReadCommitted });
  try {
    transaction.startStatement({ signal, lockWaitMs: session.settings.rowLockWaitMs });
    let count = 0;
    for await (const rows of readRows(plan, [], { ...context, transaction })) {
      await store(rows, count);
      count += rows.length;
      await world.faults.at("ddl:batch");
    }
    // An empty result must also notice the rows of an earlier attempt.
    if (count === 0) await store([], 0);
    await transaction.commit();
  } finally {
    await transaction.rollback();
  }
}

/** A query cannot resume in the middle, so an attempt that finds the rows of another one fails the job. */
async function advance(transaction: Transaction, key: ByteString, rows: Record<"from" | "to", number>): Promise<void> {
  const [stored] = await transaction.lock([key]);
  const storedCount = typeof stored === "string" ? (decodeRecord(stored) as Progress).rowCount : 0;
  if (storedCount !== rows.from)
    throw ddlErrors.jobFailed("the query was interrupted, so the table was not created; run the statement again");
  transaction.put(key, encodeRecord({ next: "", rowCount: rows.to } satisfies Progress));
}
