/**
 * Tables that are read at one position: those joined by cascading foreign keys, those without a key or with partial row images, and all
 * when a consistent snapshot is asked for. Low and high watermark are the snapshot's position. What is not finished when its worker or a
 * connection is lost, or when a table was changed since, is planned again with its whole group.
 *
 * If no replication follows, the other tables join that snapshot, but keep their chunks when it is lost.
 */

import { TaskGroup } from "@skein/base";
import { type Connection } from "@skein/mysql";
import { readGrants } from "../../check/source-facts.ts";
import { dmErrors } from "../../errors.ts";
import { isMissingTable } from "../../target/target-errors.ts";
import { sampleInSnapshot } from "../checks/sampled-rows.ts";
import { type CopyRun, type CopyTable, isMerged, move, referenceKey } from "../copy-run.ts";
import { chunkKey } from "../core/chunk-plan.ts";
import type { Consistency } from "../core/extra-args.ts";
import { isLoggedInPart } from "../core/row-image.ts";
import { lacksTransactions, needsOneMoment } from "../core/row-rules.ts";
import { outOfMoment, sharedSnapshots, snapshotGroups, type TableFacts } from "../core/snapshot-groups.ts";
import { isRead } from "../core/table-state.ts";
import { releaseIfHeldUp } from "../source/held-snapshot.ts";
import { countEndedMoves, NameChanges } from "../source/name-changes.ts";
import { readDefinitions } from "../source/read-definitions.ts";
import { SharedSnapshot } from "../source/shared-snapshot.ts";
import { openLocked, openSnapshot } from "../source/snapshot.ts";
import { leanestRowImage, logsEveryCascade, openSource, type SourceDefinition } from "../source/source.ts";
import { type Admission, sourceWork } from "../source/source-link.ts";
import { targetKey } from "../tables/structures.ts";
import { clearTable } from "../tables/table-place.ts";

/** Limit for the small groups that share a snapshot. */
const sharedBytesMax = 256 * 1024 * 1024;

/** Tables that are to be read in one snapshot. */
export interface SnapshotPlan {
  readonly tables: readonly CopyTable[];
  /** Their engine has no snapshots, so writes must be blocked while they are read. */
  readonly isLocked: boolean;
  /** Those of them that do not need it. */
  readonly optional: ReadonlySet<CopyTable>;
}

/**
 * Parks the tables that need a snapshot and releases the others to the workers. No table is in progress before.
 *
 * @param consistency null: snapshots only where they are needed
 */
export async function planSnapshots(
  run: CopyRun,
  connection: Connection,
  consistency: Consistency | null,
  signal: AbortSignal,
): Promise<SnapshotPlan[]> {
  const present = run.tables.filter(({ kind, row }) => kind === "table" && row.state !== "gone");
  const keysMatter = consistency !== "none" && !(await sourceWork(() => logsEveryCascade(connection, signal), signal));
  const rowImage = run.config.mode === "full" ? "FULL" : await sourceWork(() => leanestRowImage(connection, signal), signal);
  const facts: (TableFacts & { readonly of: CopyTable; readonly isLocked: boolean })[] = [];
  for (const [table, source] of await readDefinitions(present, connection, signal)) {
    if (source === null) continue;
    for (const key of source.definition.foreignKeys)
      run.referenced.add(referenceKey(key.referencedSchema ?? table.schema, key.referencedTable, key.referencedColumns[0]));
    const isLocked = consistency !== "none" && lacksTransactions(source.definition);
    const own = factsOf(table, source, run.flavor, keysMatter);
    const cannotReplay = async () =>
      (isUnread(table) && isLoggedInPart(source.definition, rowImage)) || (await replayMayGoWrong(run, table, source, connection, signal));
    const isAlone = own.isAlone || (consistency === null && (await cannotReplay()));
    facts.push({ ...own, isAlone, of: table, isLocked });
  }
  const isOpen = ({ state }: CopyTable) => state.kind !== "finished";
  const groups = snapshotGroups(facts).filter((group) => {
    const tables = group.map(({ of }) => of);
    return tables.some(isOpen) || (consistency !== "none" && outOfMoment(tables.map(({ row }) => row)).length > 0);
  });
  let snapshots: (typeof facts)[] = sharedSnapshots(
    groups.filter((group) => !group.some(({ isLocked }) => isLocked)),
    sharedBytesMax,
  );
  let locked = groups.filter((group) => group.some(({ isLocked }) => isLocked));
  const grouped = new Set(groups.flat());
  const joining = run.wantsOneMoment ? facts.filter((table) => isOpen(table.of) && !grouped.has(table) && !table.isLocked) : [];
  if (run.wantsOneMoment) snapshots = [[...snapshots.flat(), ...joining]];
  if (consistency !== null) {
    const open = facts.filter((table) => isOpen(table.of) || grouped.has(table));
    // With no replication to follow, the copy itself must be consistent.
    const all = run.config.mode === "full" && open.length > 0 ? facts : open;
    snapshots = [all.filter(({ isLocked }) => !isLocked)];
    locked = [all.filter(({ isLocked }) => isLocked)];
  }
  const optional = new Set(joining.map(({ of }) => of));
  const plans = [...locked, ...snapshots]
    .filter((group) => group.length > 0)
    .map((group) => ({ tables: group.map(({ of }) => of), isLocked: locked.includes(group), optional }));
  const parked = new Set(plans.flatMap(({ tables }) => tables));
  for (const table of run.tables) {
    if (parked.has(table)) move(table, { kind: "park" });
    else if (table.state.kind === "parked") move(table, { kind: "release" });
    else continue;
    table.snapshot = null;
  }
  return plans;
}

/** Opens one snapshot after the other for the workers, and returns when all its tables are read, or cannot be read in it. */
export async function openSnapshots(
  run: CopyRun,
  plans: readonly SnapshotPlan[],
  options: {
    readonly consistency: Consistency | null;
    readonly threads: number;
    readonly admit: Admission;
    /** The connections that were admitted. */
    readonly own: ReadonlySet<Connection>;
    readonly isStopping: () => boolean;
    /** Gives the workers the tables of one snapshot. */
    readonly release: (tables: readonly CopyTable[]) => void;
    /** Returns when a table has moved. */
    readonly moved: (signal: AbortSignal) => Promise<void>;
  },
  signal: AbortSignal,
): Promise<void> {
  const { consistency, threads, admit, own, isStopping, release, moved } = options;
  for (const { tables, isLocked, optional } of plans) {
    if (isStopping()) return;
    for (const table of tables) {
      if (!optional.has(table) && (table.row.state !== "waiting" || table.row.isTargetOurs)) await clearTable(run, table, signal);
    }
    const isOffered = tables.some((table) => optional.has(table));
    const bytes = tables.reduce((sum, { bytesEstimate }) => sum + bytesEstimate, 0);
    const connections = isOffered ? threads : Math.max(1, Math.min(threads, Math.ceil(bytes / run.limits.chunkBytes)));
    await using control = await sourceWork(() => openSource(run.world, run.config.from, signal), signal);
    await sourceWork(() => admit(control, signal), signal);
    const before = await readDefinitions(tables, control, signal);
    const isChanged = (now: typeof before) => tables.some((table) => !now.get(table) || now.get(table)?.text !== before.get(table)?.text);
    const moves = await sourceWork(() => countEndedMoves(control, signal), signal);
    const opening = isLocked
      ? openLocked(run.world, run.config, tables, signal)
      : openSnapshot(run.world, run.config, { consistency: consistency ?? "auto", connections, tables, usesSavepoints: isOffered }, signal);
    const opened = await opening.catch(async (error: unknown) => {
      if (isMissingTable(error) && isChanged(await readDefinitions(tables, control, signal))) return "changed" as const;
      if (!isOffered || !dmErrors.dumpGlobalLock.is(error)) throw error;
      run.world.log.warn("the source cannot be locked, so tables with a key are read without a snapshot", { task: run.config.name, error });
      run.wantsOneMoment = false;
      return null;
    });
    if (opened === null) return;
    if (opened === "changed") continue;
    await using _ = opened;
    for (const connection of opened.connections) await sourceWork(() => admit(connection, signal), signal);
    // A structure is that of the snapshot when it was the same before and after.
    const after = await readDefinitions(tables, isLocked ? (opened.connections[0] as Connection) : control, signal);
    if (isChanged(after)) continue;
    const shared = new SharedSnapshot(opened);
    const changes = new NameChanges(run, opened.position, moves);
    for (const table of tables) {
      table.snapshot = { shared, changes, source: after.get(table) as SourceDefinition, isOptional: optional.has(table), isLocked };
      move(table, { kind: "release" });
    }
    await using watch = new TaskGroup(signal);
    watch.spawn((inner) => releaseIfHeldUp(run, opened, own, inner));
    release(tables);
    const isDone = ({ state }: CopyTable) => state.kind === "parked" || isRead(state);
    // Tables are read in their order, so the search from the end is short until the last ones.
    while (!isStopping() && tables.findLast((table) => !isDone(table)) !== undefined) await moved(watch.signal);
    // A lock would keep the source's writers waiting.
    if (isLocked || run.config.mode !== "full" || run.config.syncer.compareRows === false) continue;
    while (!isStopping() && !shared.isFree) await moved(watch.signal);
    if (!isStopping() && shared.failure === null) await sourceWork(() => sampleInSnapshot(run, shared, control, signal), signal);
  }
}

/**
 * Changes that are replayed over newer rows double them if the target has no key, and can look like duplicates if its key is stricter. A
 * snapshot leaves nothing to replay. Merged tables could not start again if it were lost, so they take one only to avoid wrong rows.
 */
async function replayMayGoWrong(
  run: CopyRun,
  table: CopyTable,
  { definition }: SourceDefinition,
  connection: Connection,
  signal: AbortSignal,
): Promise<boolean> {
  if (!isUnread(table)) return false;
  const key = await targetKey(run, definition, table.route, signal);
  if (key === "fitting" || (key === "none" ? run.config.mode === "full" : await isMerged(run, table, signal))) return false;
  if (run.flavor === "mariadb" && !lacksTransactions(definition)) return true;
  const grants = await sourceWork(() => readGrants(connection, signal), signal);
  return grants.has("LOCK TABLES", table.schema) || (grants.has("RELOAD") && !lacksTransactions(definition));
}

/** Neither finished nor begun outside a snapshot. */
function isUnread({ row, state }: CopyTable): boolean {
  return state.kind !== "finished" && !(row.state === "copying" && row.high === null);
}

function factsOf(
  { schema, table, bytesEstimate, row }: CopyTable,
  { definition }: SourceDefinition,
  flavor: CopyRun["flavor"],
  keysMatter: boolean,
): TableFacts {
  const carries = (action: string | undefined) => /^(?:CASCADE|SET NULL|SET DEFAULT)$/i.test(action ?? "");
  // A key that was dropped after the table was read has cascaded until then.
  const keys = keysMatter
    ? [...definition.foreignKeys, ...(row.definition?.foreignKeys ?? [])].filter(
        ({ onDelete, onUpdate }) => carries(onDelete) || carries(onUpdate),
      )
    : [];
  return {
    schema,
    table,
    bytes: bytesEstimate,
    isAlone: needsOneMoment(definition, chunkKey(definition, flavor) !== null),
    carriedFrom: keys.map(({ referencedSchema, referencedTable }) => ({ schema: referencedSchema ?? schema, table: referencedTable })),
  };
}
