/** The beginning of a run: it takes the target over, reads what is stored there, and settles where replication starts. */

import { comparePositions, currentPosition, formatPosition, logOwner } from "@skein/mysql";
import type { StartOptions } from "../../config/subtask-config.ts";
import { dmErrors } from "../../errors.ts";
import { createOnlineTables, OnlineDdl } from "../../filter/core/online-ddl.ts";
import { selectionOf } from "../../filter/core/table-selection.ts";
import { galeraNode } from "../../galera.ts";
import { createCheckpointStore } from "../../target/checkpoint-store.ts";
import { guardOwnSource } from "../../target/own-source.ts";
import { replacedKey } from "../../target/row-warning-store.ts";
import { openTarget } from "../../target/target.ts";
import { nameFolding, readServerDefaults } from "../ddl/server-defaults.ts";
import { findStartPoint, isAtStartTime, overlapEndOf } from "../log/start-point.ts";
import { loadOnline } from "../online/online-store.ts";
import { Structures } from "../tables/structures.ts";
import { checkEarlierCopy } from "./earlier-copy.ts";
import { readSourceFacts, targetConfig } from "./run-settings.ts";
import type { UnitParts } from "./unit-parts.ts";

type Sides = Awaited<ReturnType<typeof openSides>>;

export type Run = Readonly<Awaited<ReturnType<typeof openRun>>>;

export async function openRun(unit: UnitParts, options: StartOptions, signal: AbortSignal) {
  const { config, order, copy } = unit;
  const sides = await openSides(unit, signal);
  const { target, store, stored } = sides;
  const { warnings } = unit.guards;
  await warnings.load(target, signal);
  warnings.withdraw("until");
  const isAnew = isAtStartTime(options, copy);
  order.setback = isAnew ? null : (stored.global?.setback ?? null);
  const structures = new Structures(store, order, isAnew ? { global: null, tables: [] } : stored);
  const online = config.onlineDdl ? new OnlineDdl(createOnlineTables(config.shadowTableRules, config.trashTableRules), []) : null;
  if (online !== null) await loadOnline(target, online, signal);
  const beginning = await findBeginning(unit, sides, { options, isAnew }, signal);
  const { temporaryTables = [], formerTables = [] } = (isAnew ? null : stored.global) ?? {};
  store.keep({ overlapEnd: beginning.overlapEnd, setback: order.setback, temporaryTables, formerTables, mode: config.mode });
  return { ...sides, ...beginning, options, isAnew, structures, online, temporaryTables, formerTables };
}

async function openSides({ world, config, worker, link, latest, selection = selectionOf(config) }: UnitParts, signal: AbortSignal) {
  const source = await link.get(signal);
  if (config.flavor === "") latest.flavor = source.flavor;
  const { flavor } = latest;
  const master = await currentPosition(source, signal);
  const facts = await readSourceFacts(source, flavor, signal);
  const target = await openTarget(world, targetConfig(config, config.syncer.workerCount), { role: "sync", worker, signal });
  latest.target = target;
  latest.epoch = await target.takeOver(signal);
  const targetDefaults = await readServerDefaults(target, signal);
  const server = await logOwner(source, signal);
  const store = createCheckpointStore(target, flavor, server);
  const stored = await store.load(signal);
  const foldName = nameFolding(targetDefaults);
  const { filter, router } = selection;
  const refuseOwnSource = await guardOwnSource(world, config, { source, target }, signal);
  return { ...facts, source, flavor, master, server, target, targetDefaults, foldName, store, stored, filter, router, refuseOwnSource };
}

async function findBeginning(
  { world, log, config, order, copy, guards: { warnings } }: UnitParts,
  { source, flavor, master, server, target, filter, stored: { global: stored } }: Sides,
  { options, isAnew }: { readonly options: StartOptions; readonly isAnew: boolean },
  signal: AbortSignal,
) {
  const facts = { world, log, config, order, flavor, source, options, copy, stored, master, server, warnings };
  const { position: start, safeUntil } = await findStartPoint(facts, signal);
  const earlierCopy = await checkEarlierCopy({ ...facts, target, filter, start }, signal);
  const formerServer = stored?.server ?? earlierCopy?.landmark?.owner ?? server;
  // The binlog's watch knows only the server of a checkpoint or of this run's copy.
  if (isAnew || earlierCopy !== null) {
    // Galera nodes may share an id.
    const formerNode = (stored ?? earlierCopy)?.landmark?.galera?.name;
    const [was, now] = formerNode === undefined ? [formerServer, server] : [formerNode, (await galeraNode(source, signal))?.name ?? server];
    if (was !== now) warnings.raise(replacedKey, () => dmErrors.sourceReplaced([was, now]));
  }
  const isFormerServer = formerServer === server;
  const former = isAnew && stored !== null ? stored.position : earlierCopy?.lowest;
  const goesBack = former !== undefined && isFormerServer && start.file !== "" && comparePositions(start, former) < 0;
  if (goesBack) warnings.raise("replay", () => dmErrors.replayedChanges([formatPosition(former)]));
  return {
    start,
    safeUntil,
    overlapEnd: overlapEndOf(facts, safeUntil),
    earlierCopy,
    isFormerServer,
    /** What an earlier run has brought into the target, if this one begins before that. */
    replayEnd: goesBack ? former : null,
    /** After `--start-time` on another server, the copy's files and offsets would pass for that server's. */
    placedCopy: order.by === "file" && (copy?.landmark?.owner ?? server) !== server ? null : copy,
  };
}
