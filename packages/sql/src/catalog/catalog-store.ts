/**
 * Reads and writes the catalog. Every change rewrites the head record, which orders all changes. Every entry is also backed up in the key
 * range of its own id, next to the table's data, so that losing the meta range does not lose the tables.
 */

import { checkFormat, storedFormats } from "@skein/base";
import { indexSpace, type KeySpace, metaSpace } from "@skein/expression";
import type { Engine } from "../engine/engine.ts";
import type { Reader, Transaction } from "../engine/storage.ts";
import { transact } from "../engine/transact.ts";
import { type CatalogChange, type CatalogState, primaryKeyId, type Stored } from "./entry.ts";
import { encodeRecord, readFolder, readRecord, readRecords, recordKey } from "./records.ts";

interface Head {
  readonly version: number;
  /** The latest changes, oldest first, so that a server that is nearly up to date reads only what changed. */
  readonly recent: readonly { readonly after: number; readonly ids: readonly number[] }[];
}

export type Backup = Stored | { readonly kind: "removed"; readonly id: number; readonly version: number };

const headKey = `${metaSpace}catalog/head`;
const formatKey = `${metaSpace}format`;
const entryFolder = "catalog/entries";
const idCounter = "catalog";
const recentChangesMax = 16;

/** The primary key has no entries of its own, which leaves its space free. */
export const backupSpace = (id: number): KeySpace => indexSpace(id, primaryKeyId);
const backupKey = (id: number) => `${backupSpace(id)}entry`;

/** Throws `newerFormat`, or marks the database with the current format. The mark covers the catalog, accounts, rows and index keys. */
export function markDatabaseFormat({ storage }: Engine): Promise<void> {
  return transact(storage, async (transaction) => {
    if (!checkFormat("SQL database", "of this cluster", await transaction.snapshot().get(formatKey)))
      transaction.put(formatKey, String(storedFormats["SQL database"]));
  });
}

/** The first of `count` new ids. With a count of 0, the id that will be given next. */
export async function allocateEntryIds(engine: Engine, state: CatalogState, count: number): Promise<number> {
  // The counter and the catalog are stored apart, and either may have been lost.
  const highest = state.entries.keys().reduce((left, right) => Math.max(left, right), 0);
  return Number(await engine.cluster.allocateIds(idCounter, count, BigInt(highest)));
}

/** Entries that have not changed since `known` keep their identity. */
export async function readCatalog(reader: Reader, known: CatalogState): Promise<CatalogState> {
  const { version, recent } = await readHead(reader);
  if (version === known.version && version > 0) return known;
  const from = known.version === 0 ? -1 : recent.findIndex(({ after }) => after === known.version);
  if (from === -1) {
    const all = await readFolder<Stored>(reader, entryFolder);
    return { version, entries: new Map(all.map((entry) => [entry.id, reused(entry, known)])) };
  }
  const changed = [...new Set(recent.slice(from).flatMap(({ ids }) => ids))];
  const entries = new Map(known.entries);
  for (const id of changed) entries.delete(id);
  const keys = changed.map((id) => recordKey(entryFolder, id));
  for (const entry of await readRecords<Stored>(reader, keys)) entries.set(entry.id, entry);
  return { version, entries };
}

/** Returns the new version. */
export async function writeCatalog(engine: Engine, transaction: Transaction, change: CatalogChange): Promise<number> {
  const ids = [...change.put.map(({ id }) => id), ...change.remove];
  const [head, nowMs] = await Promise.all([
    readHead(transaction.snapshot()),
    engine.cluster.now(),
    engine.storage.createSpaces(ids.map(backupSpace)),
  ]);
  // Following the clock keeps versions increasing even after the head was lost.
  const version = Math.max(head.version + 1, Math.floor(nowMs) * 1000);
  for (const entry of change.put) {
    const record = encodeRecord({ ...entry, version });
    transaction.put(recordKey(entryFolder, entry.id), record);
    transaction.put(backupKey(entry.id), record);
  }
  for (const id of change.remove) {
    transaction.delete(recordKey(entryFolder, id));
    transaction.put(backupKey(id), encodeRecord({ kind: "removed", id, version } satisfies Backup));
  }
  const recent = [...head.recent, { after: head.version, ids }].slice(-recentChangesMax);
  transaction.put(headKey, encodeRecord({ version, recent } satisfies Head));
  return version;
}

export async function writeBackups(engine: Engine, transaction: Transaction, entries: readonly Stored[]): Promise<void> {
  await engine.storage.createSpaces(entries.map(({ id }) => backupSpace(id)));
  for (const entry of entries) transaction.put(backupKey(entry.id), encodeRecord(entry));
}

export function readBackups(reader: Reader, ids: readonly number[]): Promise<Backup[]> {
  return readRecords<Backup>(reader, ids.map(backupKey));
}

async function readHead(reader: Reader): Promise<Head> {
  return (await readRecord<Head>(reader, headKey)) ?? { version: 0, recent: [] };
}

function reused(entry: Stored, known: CatalogState): Stored {
  const old = known.entries.get(entry.id);
  return old?.version === entry.version ? old : entry;
}
