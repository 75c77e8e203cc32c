/** Creates the catalog of a new cluster, and restores what an unsafe recovery has taken from an existing one. */
import type { Logger } from "@skein/base";
import { defaultCollationName, prefixRange, recordSpace } from "@skein/expression";
import type { Engine } from "../engine/engine.ts";
import type { Reader } from "../engine/storage.ts";
import { transact } from "../engine/transact.ts";
import { nameKey } from "./build-schema.ts";
import { allocateEntryIds, type Backup, readBackups, readCatalog, writeCatalog } from "./catalog-store.ts";
import { type CatalogState, type DatabaseEntry, type Entry, emptyCatalog, type Stored } from "./entry.ts";

const idsPerRead = 4096;
const initialDatabases = ["mysql", "test"];

interface Damage {
  /** Backups that are newer than what the catalog has. */
  readonly newer: Backup[];
  /** Ids with neither an entry nor a backup. Most belong to statements that failed. */
  readonly unknownIds: number[];
}

export async function repairCatalog(engine: Engine, log: Logger, signal: AbortSignal): Promise<void> {
  const { restored, orphans } = await transact(engine.storage, async (transaction) => {
    transaction.startStatement({ signal });
    const reader = transaction.snapshot();
    const state = await readCatalog(reader, emptyCatalog);
    const { newer, unknownIds } = await findDamage(reader, state, await allocateEntryIds(engine, state, 0));
    const entries = new Map(state.entries);
    for (const backup of newer) entries.delete(backup.id);
    const found = newer.filter((backup) => backup.kind !== "removed");
    const put = withFreeNames(found, [...entries.values()]);
    const databases = await missingDatabases(engine, state, [...entries.values(), ...put]);
    if (state.version > 0 && newer.length + databases.length === 0) return { restored: [], orphans: [] };
    const remove = newer.filter(({ id }) => !put.some((entry) => entry.id === id)).map(({ id }) => id);
    await writeCatalog(engine, transaction, { put: [...put, ...databases], remove });
    return { restored: put, orphans: await withRows(reader, unknownIds) };
  });
  for (const entry of restored)
    log.warn("restored a lost catalog entry from its backup", { kind: entry.kind, id: entry.id, name: pathOf(entry).join(".") });
  for (const id of orphans) log.error("a table has rows but its definition is lost; create it again and reload it from a dump", { id });
}

async function findDamage(reader: Reader, state: CatalogState, nextId: number): Promise<Damage> {
  const damage: Damage = { newer: [], unknownIds: [] };
  for (let first = 1; first < nextId; first += idsPerRead) {
    const ids = Array.from({ length: Math.min(idsPerRead, nextId - first) }, (_, at) => first + at);
    const backups = new Map((await readBackups(reader, ids)).map((backup) => [backup.id, backup]));
    for (const id of ids) {
      const [entry, backup] = [state.entries.get(id), backups.get(id)];
      if (backup === undefined) {
        if (entry === undefined) damage.unknownIds.push(id);
      } else if (entry === undefined ? backup.kind !== "removed" : backup.version > entry.version) damage.newer.push(backup);
    }
  }
  return damage;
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
