/** Creates the catalog of a new cluster, and restores what an unsafe recovery has taken from an existing one. */
import type { Logger } from "@skein/base";
import { defaultCollationName, prefixRange, recordSpace } from "@skein/expression";
import type { Engine } from "../engine/engine.ts";
import type { Reader } from "../engine/storage.ts";
import { transact } from "../engine/transact.ts";
import { nameKey } from "./build-schema.ts";
import { allocateEntryIds, type Backup, readBackups, readCatalog, writeBackups, writeCatalog } from "./catalog-store.ts";
import { type CatalogState, type DatabaseEntry, type Entry, emptyCatalog, type Stored, type TableEntry } from "./entry.ts";

const idsPerRead = 4096;
const initialDatabases = ["mysql", "test"];

interface Damage {
  /** Backups that are newer than what the catalog has. */
  readonly newer: Backup[];
  /** Entries whose backup is missing or older. */
  readonly unprotected: Stored[];
  /** The newest known version of each id, removals included. */
  readonly versions: Map<number, number>;
  /** Ids with neither an entry nor a backup. Most belong to statements that failed. */
  readonly unknownIds: number[];
}

export async function repairCatalog(engine: Engine, log: Logger, signal: AbortSignal): Promise<void> {
  const { restored, orphans } = await transact(engine.storage, async (transaction) => {
    transaction.startStatement({ signal });
    const reader = transaction.snapshot();
    const state = await readCatalog(reader, emptyCatalog);
    const damage = await findDamage(reader, state, await allocateEntryIds(engine, state, 0));
    await writeBackups(engine, transaction, damage.unprotected);
    const entries = repairedEntries(state, damage);
    const changed = entries.filter((entry) => entry !== state.entries.get(entry.id));
    const put = [...changed, ...(await missingDatabases(engine, state, entries))];
    const kept = new Set(entries.map(({ id }) => id));
    const remove = [...state.entries.values(), ...damage.newer].map(({ id }) => id).filter((id) => !kept.has(id));
    if (state.version > 0 && put.length + remove.length === 0) return { restored: [], orphans: [] };
    await writeCatalog(engine, transaction, { put, remove });
    return { restored: changed, orphans: await withRows(reader, damage.unknownIds) };
  });
  for (const entry of restored)
    log.warn("restored a lost catalog entry from its backup", { kind: entry.kind, id: entry.id, name: pathOf(entry).join(".") });
  for (const id of orphans) log.error("a table has rows but its definition is lost; create it again and reload it from a dump", { id });
}

async function findDamage(reader: Reader, state: CatalogState, nextId: number): Promise<Damage> {
  const damage: Damage = { newer: [], unprotected: [], versions: new Map(), unknownIds: [] };
  for (let first = 1; first < nextId; first += idsPerRead) {
    const ids = Array.from({ length: Math.min(idsPerRead, nextId - first) }, (_, at) => first + at);
    const backups = new Map((await readBackups(reader, ids)).map((backup) => [backup.id, backup]));
    for (const id of ids) compare(id, state.entries.get(id), backups.get(id), damage);
  }
  return damage;
}

function compare(id: number, entry: Stored | undefined, backup: Backup | undefined, damage: Damage): void {
  const [entryVersion, backupVersion] = [entry?.version ?? 0, backup?.version ?? 0];
  damage.versions.set(id, Math.max(entryVersion, backupVersion));
  if (entry !== undefined && entryVersion > backupVersion) damage.unprotected.push(entry);
  else if (backup === undefined) damage.unknownIds.push(id);
  else if (backupVersion > entryVersion && (entry !== undefined || backup.kind !== "removed")) damage.newer.push(backup);
}

function repairedEntries(state: CatalogState, { newer, versions }: Damage): Entry[] {
  const replaced = new Set(newer.map(({ id }) => id));
  const intact = [...state.entries.values()].filter(({ id }) => !replaced.has(id));
  if (newer.length === 0) return intact;
  // A job that is behind its tables would repeat steps, and might discard data that is in use.
  const isCurrent = (entry: Stored) => entry.kind !== "job" || entry.tableIds.every((id) => (versions.get(id) ?? 0) <= entry.version);
  const found = newer.filter((backup) => backup.kind !== "removed");
  const entries = [...intact.filter(isCurrent), ...withFreeNames(found.filter(isCurrent), intact)];
  const inJobs = new Set(entries.flatMap((entry) => (entry.kind === "job" ? entry.tableIds : [])));
  // Jobs are rewritten too, so that none ends up older than its restored tables.
  return entries.map((entry) => {
    if (entry.kind === "job") return { ...entry };
    return entry.kind === "table" && !inJobs.has(entry.id) ? atRest(entry) : entry;
  });
}

/** Without what a lost job has left half done. */
function atRest(table: TableEntry): TableEntry {
  const indexes = table.indexes.filter(({ state }) => state === "public");
  const isAtRest = table.gate === "open" && table.writeOnlyColumns.length === 0 && indexes.length === table.indexes.length;
  return isAtRest ? table : { ...table, gate: "open", writeOnlyColumns: [], indexes };
}

/** A name may have been used again. The newest entry keeps it, and older tables and views get a suffix so that no data is hidden. */
function withFreeNames(found: readonly Stored[], present: readonly Entry[]): Entry[] {
  const keyOf = (entry: Entry) => nameKey(pathOf(entry)[0] ?? "", pathOf(entry)[1] ?? "");
  const taken = new Set(present.map(keyOf));
  return found
    .toSorted((left, right) => right.version - left.version)
    .flatMap((entry): Entry[] => {
      const isFree = !taken.has(keyOf(entry));
      taken.add(keyOf(entry));
      if (isFree || entry.kind === "job") return [entry];
      if (entry.kind === "database") return [];
      const name = `${pathOf(entry)[1]?.slice(0, 40)}_restored_${entry.id}`;
      return [entry.kind === "view" ? { ...entry, name } : { ...entry, definition: { ...entry.definition, name } }];
    });
}

async function missingDatabases(engine: Engine, state: CatalogState, entries: readonly Entry[]): Promise<DatabaseEntry[]> {
  const needed =
    state.version === 0 && entries.length === 0 ? initialDatabases : ["mysql", ...entries.flatMap((entry) => pathOf(entry).slice(0, 1))];
  const missing = new Map(needed.map((name) => [name.toLowerCase(), name]));
  for (const entry of entries) if (entry.kind === "database") missing.delete(entry.name.toLowerCase());
  if (missing.size === 0) return [];
  const first = await allocateEntryIds(engine, state, missing.size);
  return [...missing.values()].map((name, at) => ({
    kind: "database",
    id: first + at,
    name,
    charset: "utf8mb4",
    collation: defaultCollationName,
  }));
}

async function withRows(reader: Reader, ids: readonly number[]): Promise<number[]> {
  const found: number[] = [];
  for (const id of ids) for await (const _ of reader.pairs(prefixRange(recordSpace(id)), { limit: 1 })) found.push(id);
  return found;
}

function pathOf(entry: Entry): string[] {
  if (entry.kind === "table") return [entry.definition.schema, entry.definition.name];
  if (entry.kind === "view") return [entry.database, entry.name];
  return entry.kind === "database" ? [entry.name] : [];
}
