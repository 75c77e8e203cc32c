/**
 * Foreign keys are checked row by row, as in InnoDB. A child takes a shared lock on the key of its parent, and a parent locks the
 * range of its children, at every isolation level. So two transactions cannot add a child and remove its parent at the same time.
 */
import { assert, mergeRanges } from "@skein/base";
import { characterPrefix, type EvalContext, prefixRange, type Row, type Value } from "@skein/expression";
import { type ByteString, quoteIdentifier, quoteTable } from "@skein/mysql";
import type { Reference } from "../catalog/schema.ts";
import { type Column, type Index, keyStartingWith, type Table } from "../catalog/table.ts";
import type { StatementContext } from "../context/context.ts";
import type { ScanRequest } from "../engine/storage.ts";
import { LockingReads, sharedLock } from "../execute/locking-reads.ts";
import { writeErrors } from "./errors.ts";
import type { LockedKeys } from "./locked-keys.ts";
import type { RowChange } from "./row-change.ts";
import { codecOf, type StoredRow, type TableCodec } from "./table-codec.ts";
import { rulesOf } from "./table-rules.ts";
import { WriteRun } from "./write-run.ts";

/** One end of a foreign key. */
interface Side {
  readonly codec: TableCodec;
  readonly columns: readonly Column[];
  /** Starts with `columns`. */
  readonly index: Index;
}

interface Link {
  readonly reference: Reference;
  readonly child: Side;
  /** Undefined if the parent table is missing or does not fit, which `foreign_key_checks = 0` allows. */
  readonly parent: Side | undefined;
}

export interface Links {
  readonly toParents: readonly Link[];
  readonly toChildren: readonly Link[];
}

/** Undefined if there is nothing to check. */
export function linksOf(table: Table, { schema, settings }: StatementContext): Links | undefined {
  if (!settings.foreignKeyChecks) return undefined;
  const references = schema.referencesTo(table);
  if (references.length === 0 && table.foreignKeys.length === 0) return undefined;
  const toParents = table.foreignKeys.map((foreignKey) => {
    const parent = schema.table(foreignKey.parentDatabase, foreignKey.parentTable);
    return linkOf({ child: table, foreignKey }, parent?.kind === "table" ? parent : undefined);
  });
  return { toParents, toChildren: references.map((reference) => linkOf(reference, table)) };
}

function linkOf(reference: Reference, parentTable: Table | undefined): Link {
  const { columns, parentColumns } = reference.foreignKey;
  const child = sideOf(
    reference.child,
    columns.map(({ name }) => name),
  );
  assert(child !== undefined, "a foreign key has an index");
  const parent = parentTable && sideOf(parentTable, parentColumns);
  const fits = parent?.columns.every(({ type }, at) => type.kind === columns[at]?.type.kind && type.scale === columns[at].type.scale);
  return { reference, child, parent: fits ? parent : undefined };
}

function sideOf(table: Table, names: readonly string[]): Side | undefined {
  const index = keyStartingWith(table, names);
  return index && { codec: codecOf(table), index, columns: index.parts.slice(0, names.length).map(({ column }) => column) };
}

const valuesAt = (side: Side, row: StoredRow) => side.columns.map(({ offset }) => row.values[offset] ?? null);
const isWholeKey = ({ index, columns }: Side) => index.unique && index.parts.length === columns.length;
const keyAt = ({ codec, index }: Side, values: Row) => codec.keyPrefix(index, values);

/** The key values of `row`, unless `other` has the same or one is NULL. */
function differingKey(side: Side, row: StoredRow | undefined, other: StoredRow | undefined): Row | undefined {
  if (row === undefined || side.columns.every(({ offset }) => row.values[offset] === other?.values[offset])) return undefined;
  const values = valuesAt(side, row);
  return values.includes(null) ? undefined : values;
}

/** The keys that `checkParents` will lock, as far as they are known without a scan. */
export function parentKeys({ toParents }: Links, { before, after }: RowChange): ByteString[] {
  return toParents.flatMap(({ child, parent }) => {
    const values = differingKey(child, after, before);
    return values !== undefined && parent !== undefined && isWholeKey(parent) ? [keyAt(parent, values)] : [];
  });
}

/** Call after the change is written: a row may be its own parent. */
export async function checkParents({ toParents }: Links, change: RowChange, locked: LockedKeys, context: StatementContext): Promise<void> {
  for (const { reference, child, parent } of toParents) {
    const values = differingKey(child, change.after, change.before);
    if (values === undefined) continue;
    if (parent === undefined || !(await hasRow(parent, values, locked, context))) throw writeErrors.noParentRow(describe(reference));
  }
}

async function hasRow(side: Side, values: Row, locked: LockedKeys, { transaction, evaluation }: StatementContext): Promise<boolean> {
  const key = keyAt(side, values);
  if (isWholeKey(side)) {
    await locked.lock([], [key]);
    return locked.get(key) !== null;
  }
  const request = firstRowOf([key], evaluation);
  const isLocked = locked.holdsPrefix(key, "shared");
  return isAny(isLocked ? transaction.latest().scan(request) : new LockingReads(transaction).scan(request, sharedLock));
}

function firstRowOf(prefixes: readonly ByteString[], inputs: EvalContext): ScanRequest {
  return { ranges: mergeRanges(prefixes.map(prefixRange)), program: { columns: [] }, inputs, limit: 1 };
}

const isAny = async (batches: AsyncIterable<Value[][]>) => (await Array.fromAsync(batches)).length > 0;

/** Locks the ranges that `cascades` will read for many changes of one table, in a few round trips. */
export async function lockChildren(
  { toChildren }: Links,
  changes: readonly RowChange[],
  locked: LockedKeys,
  context: StatementContext,
): Promise<void> {
  for (const { reference, child, parent } of toChildren) {
    if (parent === undefined || isWholeKey(child)) continue;
    for (const [action, alike] of Map.groupBy(changes, (change) => actionOf(reference, change))) {
      const prefixes = alike.flatMap(({ before, after }) => {
        const values = differingKey(parent, before, after);
        return values === undefined ? [] : keyAt(child, values);
      });
      if (prefixes.length === 0) continue;
      if (action !== "restrict") await locked.lockPrefixes(prefixes, "exclusive");
      // One child is enough to refuse a change, so a parent that has any is left to `hasRow`, which locks only the first.
      else if (!(await isAny(context.transaction.latest().scan(firstRowOf(prefixes, context.evaluation)))))
        await locked.lockPrefixes(prefixes, "shared");
    }
  }
}

const actionOf = ({ foreignKey }: Reference, { after }: RowChange) => (after === undefined ? foreignKey.onDelete : foreignKey.onUpdate);

/** An earlier cascade may have changed the row since the scan. */
async function lockIfMatching(side: Side, values: Row, key: ByteString, locked: LockedKeys): Promise<StoredRow | undefined> {
  const record = await locked.lockAndGet(key);
  const row = record === null ? undefined : side.codec.read(key, record);
  return row !== undefined && keyAt(side, valuesAt(side, row)) === keyAt(side, values) ? row : undefined;
}

/**
 * The changes that the last change of `chain` requires of child rows. `chain` starts with the statement's own change. Each result must be
 * applied before the next is asked for.
 */
export async function* cascades(
  { toChildren }: Links,
  chain: readonly RowChange[],
  locked: LockedKeys,
  context: StatementContext,
): AsyncGenerator<RowChange> {
  const last = chain.at(-1) as RowChange;
  const { before, after } = last;
  for (const link of toChildren) {
    const { reference, child, parent } = link;
    const values = parent && differingKey(parent, before, after);
    if (parent === undefined || values === undefined) continue;
    const action = actionOf(reference, last);
    // An update that returns to a table it has updated might never end.
    if (action === "restrict" || chain.some((change) => change.codec === child.codec && change.after !== undefined)) {
      if (await hasRow(child, values, locked, context)) throw writeErrors.rowIsReferenced(describe(reference));
      continue;
    }
    const replacement = action === "setNull" ? values.map(() => null) : after && valuesAt(parent, after);
    for await (const row of lockRows(child, values, locked, context)) {
      yield { codec: child.codec, before: row, after: replacement && repointed(link, row, replacement, context) };
    }
  }
}

async function* lockRows(side: Side, values: Row, locked: LockedKeys, context: StatementContext): AsyncGenerator<StoredRow> {
  await locked.lockPrefixes([keyAt(side, values)], "exclusive");
  for await (const pairs of context.transaction.latest().pairs(prefixRange(keyAt(side, values)))) {
    const keys = pairs.map((pair) => side.codec.recordKeyOf(pair));
    await locked.lock(keys);
    for (const key of keys) {
      const row = await lockIfMatching(side, values, key, locked);
      if (row !== undefined) yield row;
    }
  }
}

function repointed({ reference, child }: Link, row: StoredRow, key: Row, context: StatementContext): StoredRow {
  const values = [...row.values];
  for (const [at, column] of child.columns.entries()) {
    const value = key[at] ?? null;
    if (!fitsColumn(value, column)) throw writeErrors.rowIsReferenced(describe(reference));
    values[column.offset] = value;
  }
  const rules = rulesOf(reference.child, context);
  const run = new WriteRun(context, { ignore: false });
  rules.generate(values, run);
  rules.passesChecks(values, run);
  return child.codec.updated(row, values);
}

function fitsColumn(value: Value, { type, nullable }: Column): boolean {
  if (value === null) return nullable;
  return type.kind !== "string" || characterPrefix(value as ByteString, type, type.length) === value;
}

function describe({ child, foreignKey: { name, columns, parentTable, parentColumns } }: Reference): string {
  const own = columns.map((column) => quoteIdentifier(column.name)).join(", ");
  const parent = `${quoteIdentifier(parentTable)} (${parentColumns.map(quoteIdentifier).join(", ")})`;
  return `${quoteTable(child.database, child.name)}, CONSTRAINT ${quoteIdentifier(name)} FOREIGN KEY (${own}) REFERENCES ${parent}`;
}
