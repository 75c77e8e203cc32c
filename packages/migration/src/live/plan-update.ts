/** What `update-task` would do to one subtask. Planning changes nothing, and throws for whatever cannot be done in place. */
import { isDeepStrictEqual } from "node:util";
import type { World } from "@skein/base";
import { securityOf } from "../config/security.ts";
import type { SubtaskConfig } from "../config/subtask-config.ts";
import { dmErrors } from "../errors.ts";
import { selectionOf } from "../filter/core/table-selection.ts";
import { checkUntil } from "./check-until.ts";
import { isSameScope, splitTables, superseded } from "./core/scopes.ts";
import { loadScopes } from "./saved-scopes.ts";
import { connect, hasRows, metaName } from "./servers.ts";
import { hasCheckpoint, type Servers, surveyAdded, tablesOf } from "./survey.ts";

export interface Update {
  /** With passwords in clear. */
  readonly before: SubtaskConfig;
  readonly after: SubtaskConfig;
  readonly wantsHistory: boolean;
  readonly isStopped: boolean;
  /** The task file asks for a copy, but a cutover back leaves the task without one, or will. */
  readonly losesCopy?: boolean;
}

export interface UpdatePlan {
  readonly lines: readonly string[];
  /** The outgoing scope must be saved, so that the worker copies what it lacked. */
  readonly copiesHistory: boolean;
}

type Settings = Readonly<Record<string, (config: SubtaskConfig) => unknown>>;

/** The checkpoint depends on these. */
const fixed: Settings = {
  "`task-mode`": ({ mode }) => mode,
  "`shard-mode`": ({ shardMode }) => shardMode,
  "`meta-schema`": ({ metaSchema }) => metaSchema,
  "`online-ddl`": ({ onlineDdl }) => onlineDdl,
  "the target's address": ({ to }) => [to.host, to.port],
};

const reported: Settings = {
  "filters change for future events": ({ filters }) => filters,
  "expression filters change for future events": ({ expressionFilters }) => expressionFilters.map((rule) => ({ ...rule, name: "" })),
  "throttle changes": ({ throttle }) => throttle,
  "copy settings change": ({ dumper, loader }) => [dumper, loader],
  "replication settings change": ({ syncer, timezone, collationCompatible }) => [syncer, timezone, collationCompatible],
  "the target's connection settings change": ({ to }) => [to.user, to.password.reveal(), to.session, securityOf(to.tls)],
};

const tableLinesMax = 100;

export async function planUpdate(world: World, update: Update, signal: AbortSignal): Promise<UpdatePlan> {
  const { before, after } = update;
  const changed = (settings: Settings) =>
    Object.entries(settings).flatMap(([name, of]) => (isDeepStrictEqual(of(before), of(after)) ? [] : [name]));
  const [refused] = changed(fixed);
  if (refused !== undefined) throw dmErrors.notInPlace([refused]);
  const lines = changed(reported);
  if (after.until !== before.until) {
    await checkUntil(world, after, signal);
    lines.push(after.until === undefined ? "replication has no end" : `replication ends at ${after.until}`);
  }

  await using source = await connect(world, after.from, signal);
  await using target = await connect(world, after.to, signal);
  const { lines: tables, copiesHistory } = await planTables({ source, target, config: after, signal }, update);
  const more = tables.length > tableLinesMax ? [`and ${tables.length - tableLinesMax} more tables`] : [];
  return { lines: [...lines, ...tables.slice(0, tableLinesMax), ...more], copiesHistory };
}

async function planTables(servers: Servers, { before, after, wantsHistory, isStopped, losesCopy }: Update): Promise<UpdatePlan> {
  const saved = await loadScopes(servers.target, before, "former_scope", servers.signal);
  if (after.until !== undefined && superseded(saved, before).length > 0) throw dmErrors.tablesBeingAdded(["--until"]);
  if (isSameScope(before, after)) return { lines: [], copiesHistory: false };
  if (isStopped && !(await hasRows(servers.target, metaName(before, "fence"), servers.signal)))
    return { lines: ["the task will start with the new tables and routes"], copiesHistory: false };
  if (!(await hasCheckpoint(servers, before.sourceId))) throw dmErrors.updateUnit(["Dump or Load"]);
  if (after.shardMode !== "") throw dmErrors.notInPlace(["the tables and routes of a task with `shard-mode`"]);
  const copiesHistory = wantsHistory && after.mode !== "incremental";
  if (!copiesHistory && saved.length > 0) throw dmErrors.tablesBeingAdded(["--no-history"]);
  if (copiesHistory && after.until !== undefined) throw dmErrors.tablesBeingAdded(["--until"]);

  const split = splitTables([...saved, before], after);
  const added = copiesHistory ? await surveyAdded(servers, split) : await tablesOf(servers, split.added);
  if (losesCopy === true && wantsHistory && added.length > 0)
    throw dmErrors.noHistoryAfterCutover([added.map(({ from }) => from).join(", ")]);
  const places = new Map((await tablesOf(servers, selectionOf(after))).map(({ from, to }) => [from, to]));
  const removed = (await tablesOf(servers, selectionOf(before))).filter(({ from, to }) => places.get(from) !== to);
  const lines = [
    ...removed.map(({ from, to }) => `stop replicating ${from} to ${to}, which keeps its rows`),
    ...added.map(({ from, to }) =>
      copiesHistory ? `copy ${from} to ${to}, then replicate it` : `replicate ${from} to ${to} without its history`,
    ),
  ];
  return { lines, copiesHistory };
}
