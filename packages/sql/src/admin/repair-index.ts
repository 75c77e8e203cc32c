/** ADMIN RECOVER INDEX and ADMIN CLEANUP INDEX. The rows are taken as the truth. Suspects are found without locks and confirmed under them. */
import { indexSpace, type Pair, recordSpace, type SqlError } from "@skein/expression";
import { type BatchOptions, inBatches, lockRecords } from "../ddl/run/batches.ts";
import type { Transaction } from "../engine/storage.ts";
import { adminErrors } from "./errors.ts";
import { describeHandle, describeValues, entryOfRecord, isDangling, recordKeyOfEntry, type TableIndex } from "./index-facts.ts";

const keysOf = (pairs: readonly Pair[]) => [...new Set(pairs.map(({ key }) => key))];
const byKey = (pairs: readonly Pair[]) => new Map(pairs.map(({ key, value }) => [key, value]));

export async function recoverIndex(target: TableIndex, options: BatchOptions, warn: (warning: SqlError) => void) {
  const total = { added: 0, scanned: 0 };
  const batches = inBatches(recordSpace(target.table.id), options, async (records, transaction) => {
    const expected = records.map((record) => entryOfRecord(target, record));
    const stored = await transaction.snapshot().getMany(expected.map(({ key }) => key));
    const suspects = records.filter((_, at) => stored[at] !== expected[at]?.value);
    return { scanned: records.length, ...(await addMissing(target, await lockRecords(keysOf(suspects), transaction), transaction)) };
  });
  for await (const { scanned, added, duplicates } of batches) {
    total.scanned += scanned;
    total.added += added;
    for (const duplicate of duplicates) warn(duplicate);
  }
  return total;
}

async function addMissing(target: TableIndex, records: readonly Pair[], transaction: Transaction) {
  const { table, index } = target;
  const wanted = records.map((record) => entryOfRecord(target, record));
  const occupants = await lockEntries(wanted, transaction);
  // A dangling entry must not keep a real row out of a unique index.
  const rivals = await transaction.lock(occupants.map(({ value }) => recordKeyOfEntry(table, value)));
  const stored = byKey(occupants.filter((entry, at) => !isDangling(target, entry, rivals[at])));
  const duplicates: SqlError[] = [];
  let added = 0;
  for (const entry of wanted) {
    const value = stored.get(entry.key);
    if (value === entry.value) continue;
    if (value !== undefined && recordKeyOfEntry(table, value) !== recordKeyOfEntry(table, entry.value)) {
      const other = describeHandle(table, { ...entry, value });
      duplicates.push(adminErrors.duplicateRows(index.name, describeValues(index, entry), other, describeHandle(table, entry)));
      continue;
    }
    transaction.put(entry.key, entry.value);
    stored.set(entry.key, entry.value);
    added += 1;
  }
  return { added, duplicates };
}

/** Returns the number of entries removed. */
export async function cleanUpIndex(target: TableIndex, options: BatchOptions): Promise<number> {
  const recordKeyOf = ({ value }: Pair) => recordKeyOfEntry(target.table, value);
  const batches = inBatches(indexSpace(target.table.id, target.index.id), options, async (entries, transaction) => {
    const seen = await transaction.snapshot().getMany(entries.map(recordKeyOf));
    const suspects = entries.filter((entry, at) => isDangling(target, entry, seen[at]));
    const records = byKey(await lockRecords([...new Set(suspects.map(recordKeyOf))], transaction));
    const current = byKey(await lockEntries(suspects, transaction));
    const dangling = suspects.filter(
      (entry) => current.get(entry.key) === entry.value && isDangling(target, entry, records.get(recordKeyOf(entry))),
    );
    for (const { key } of dangling) transaction.delete(key);
    return dangling.length;
  });
  let removed = 0;
  for await (const count of batches) removed += count;
  return removed;
}

/** Never waits, because the batch already holds rows. */
function lockEntries(entries: readonly Pair[], transaction: Transaction): Promise<Pair[]> {
  return lockRecords(keysOf(entries), transaction, 0);
}
