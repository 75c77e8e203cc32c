/** The operators that read from the storage. */
import { handleColumnId, type Row, recordSpace, rowDecoder, type ScanProgram, type StoredColumn, type Value } from "@skein/expression";
import type { ByteString } from "@skein/mysql";
import type { Reader, ScanRequest } from "../engine/storage.ts";
import { allOf, columnsIn } from "../plan/expressions.ts";
import { indexesOf, outputsOf, type TableNode } from "../plan/logical.ts";
import type { FetchNode, ScanNode } from "../plan/plan.ts";
import { type Batch, batchRowsMax, type Rows } from "./batches.ts";
import { executeErrors } from "./errors.ts";
import { compileSearches } from "./key-ranges.ts";
import { LockingReads, locking, sharedLock } from "./locking-reads.ts";
import { type Builder, compileRowsNeeded, type Layout, type Operator, type Run } from "./operator.ts";

type Stored = readonly (ByteString | null)[];

const withoutLookup: readonly Row[] = [[]];
const firstGetCount = 128;
const getBytesMax = 4 * 1024 * 1024;

/** Under SERIALIZABLE there is no snapshot. SKIP LOCKED returns no repeatable result, so it locks only the rows that it returns. */
function readerOf({ lock }: TableNode, { snapshot, latest, lockingReads }: Run, stopsEarly = false): Pick<Reader, "getMany" | "scan"> {
  if (lock === undefined && snapshot !== undefined) return snapshot;
  if (lockingReads === undefined || lock?.wait === "skipLocked") return latest as Reader;
  return {
    getMany: (keys) => lockingReads.getMany(keys, lock ?? sharedLock),
    scan: (request: ScanRequest) => lockingReads.scan(request, lock ?? sharedLock, stopsEarly),
  };
}

export function buildScan(node: ScanNode, builder: Builder): Operator {
  const { expressions, lookupLayout } = builder;
  const own = new Set(outputsOf(node.source));
  // The columns that only the filter uses come last.
  const decoded = [...columnsIn([...node.columns, ...node.conditions])].filter((id) => own.has(id));
  const finder = compileSearches(node, (value) => expressions.value(value, node.isLookup ? lookupLayout : []));
  const isNeeded = expressions.predicate(node.preconditions, []);
  const searchRows = (run: Run) => {
    if (!isNeeded([], run.evaluation)) return [];
    return (node.isLookup && run.lookupRows) || withoutLookup;
  };
  if (node.isPoint) {
    const read = pointReader(node, decoded, builder);
    return { layout: decoded, open: (run) => read(finder.keys(searchRows(run), run.evaluation), run) };
  }
  const program = scanProgram(node, decoded, builder);
  const rowsNeeded = compileRowsNeeded(node.limit);
  return {
    layout: indexesOf(node.columns),
    async *open(run) {
      const ranges = finder.ranges(searchRows(run), run.evaluation);
      if (ranges.length === 0) return;
      const limit = rowsNeeded(run.evaluation);
      const request = { ranges, reverse: node.reverse, program, inputs: run.evaluation };
      for await (const batch of readerOf(node.source, run, node.stopsEarly).scan(
        Number.isSafeInteger(limit) ? { ...request, limit } : request,
      )) {
        await run.workspace.pause();
        yield batch;
      }
    },
  };
}

function storedColumns({ table, columns }: TableNode, layout: Layout): StoredColumn[] {
  const ids = indexesOf(columns);
  return layout.map((id) => {
    const column = table.columns[ids.indexOf(id)];
    return column === undefined ? { id: handleColumnId } : { id: column.id, missing: column.missingValue };
  });
}

function scanProgram({ source, columns, conditions, grouping }: ScanNode, decoded: Layout, { expressions }: Builder): ScanProgram {
  const isNarrowed = grouping === undefined && decoded.length > columns.length;
  return {
    columns: storedColumns(source, decoded),
    filter: conditions.length === 0 ? undefined : expressions.place(allOf(conditions), decoded),
    projection: isNarrowed ? columns.map((column) => expressions.place(column, decoded)) : undefined,
    aggregation: grouping && {
      groupBy: grouping.keys.map(({ expression }) => expressions.place(expression, decoded)),
      aggregates: grouping.calls.map(({ aggregate }) => expressions.placeAggregate(aggregate, decoded)),
    },
  };
}

function pointReader(
  { source, conditions, reverse, lock }: ScanNode,
  layout: Layout,
  builder: Builder,
): (keys: ByteString[], run: Run) => Rows {
  const decode = rowDecoder(storedColumns(source, layout));
  const matches = builder.expressions.predicate(conditions, layout);
  const rowsOf = (keys: readonly ByteString[], values: Stored, run: Run): Batch => {
    const rows: Batch = [];
    for (const [at, value] of values.entries()) {
      const row = value === null ? null : decode(keys[at] as ByteString, value);
      if (row !== null && matches(row, run.evaluation)) rows.push(row);
    }
    return rows;
  };
  const read = (keys: readonly ByteString[], run: Run): Promise<Stored> => {
    const { transaction } = run.context;
    if (lock === undefined) return readerOf(source, run).getMany(keys);
    if (source.lock?.mode === "shared") return new LockingReads(transaction).getMany(keys, source.lock);
    return locking(lock, (options) => transaction.lock(keys, options));
  };
  return async function* (keys, run) {
    if (reverse) keys.reverse();
    // Locks are all taken at once: a later call would see what the statement has written in the meantime.
    for (let at = 0, count = lock === undefined ? firstGetCount : keys.length; at < keys.length;) {
      const some = keys.slice(at, at + count);
      const values = await read(some, run);
      const rows = rowsOf(some, values, run);
      if (rows.length > 0) yield rows;
      at += count;
      count = nextGetCount(count, values);
    }
  };
}

/** Requests grow while a limit above has not ended them, and shrink if the records are large. */
function nextGetCount(count: number, values: Stored): number {
  const bytes = values.reduce((sum, value) => sum + (value?.length ?? 0), 1);
  return Math.min(count * 2, batchRowsMax, Math.ceil((values.length * getBytesMax) / bytes));
}

export function buildFetch({ input: plan, source, index, columns }: FetchNode, builder: Builder): Operator {
  const input = builder.build(plan);
  const { table, handle } = source;
  const [space, position] = [recordSpace(table.id), input.layout.indexOf(handle.index)];
  const layout = indexesOf(columns);
  const decode = rowDecoder(storedColumns(source, layout));
  const rowOf = (key: ByteString, value: ByteString | null): Value[] => {
    if (value === null) throw executeErrors.entryWithoutRow(`${table.database}.${table.name}`, index.name);
    return decode(key, value);
  };
  return {
    layout,
    async *open(run) {
      let count = firstGetCount;
      for await (const entries of input.open(run)) {
        const waiting = entries.map((entry) => `${space}${entry[position]}`);
        while (waiting.length > 0) {
          const keys = waiting.splice(0, count);
          const values = await readerOf(source, run).getMany(keys);
          // A lost lock must not be reported as a damaged index.
          if (values.includes(null)) await run.context.transaction.confirmRanges?.();
          yield keys.map((key, at) => rowOf(key, values[at] ?? null));
          count = nextGetCount(count, values);
        }
      }
    },
  };
}
