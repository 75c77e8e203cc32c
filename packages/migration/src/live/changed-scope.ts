/**
 * A task that is stopped and started with another file keeps its checkpoint, so tables that are new to it would get only later changes.
 * They are copied as after `update-task` where that is possible. Otherwise the user may have loaded them, and gets a warning.
 */
import { type CodedError } from "@skein/base";
import { dmErrors } from "../errors.ts";
import { textOf } from "../target/core/meta-tables.ts";
import { missingMetaSchema } from "../target/meta-schema.ts";
import { isSameScope, onlyNarrows, type Split, splitTables, superseded } from "./core/scopes.ts";
import { acceptScope, loadScopes, type SavedScope, saveScope } from "./saved-scopes.ts";
import { hasCheckpoint, type Servers, surveyAdded, tablesOf } from "./survey.ts";

export interface ScopeChanges {
  /** Tables that one of these lacks must get their history. */
  readonly former: readonly SavedScope[];
  readonly warnings: readonly CodedError[];
}

export async function settleScope(servers: Servers): Promise<ScopeChanges> {
  const { target, config, signal } = servers;
  const loadFormer = async () => superseded(await loadScopes(target, config, "former_scope", signal), config);
  const former = await loadFormer();
  const used = await loadScopes(target, config, "used_scope", signal);
  const others = used.filter((scope) => !isSameScope(scope, config));
  const isIncremental = config.mode === "incremental";
  if (isIncremental && former.length > 0)
    throw dmErrors.progressUnfit(["tables that were added to the task do not have their history yet"]);
  if (used.length > 0 && others.length === 0) return { former, warnings: [] };

  // Without a copy, nothing has been written to the target yet.
  if (isIncremental && used.length === 0) {
    const inBytes = { query: (sql: string) => target.query(textOf(sql), signal) };
    for (const sql of await missingMetaSchema(inBytes, config.metaSchema, signal)) await target.execute(textOf(sql), signal);
  }

  const split = splitTables(others, config);
  const updated = splitTables(former, config).added;
  const tableAllowed = (schema: string, table: string) =>
    split.added.filter.tableAllowed(schema, table) && !updated.filter.tableAllowed(schema, table);
  const unannounced = { ...split.added, filter: { ...split.added.filter, tableAllowed } };
  const hasRun = others.length > 0 && (await hasCheckpoint(servers, config.sourceId));
  const added = hasRun ? await tablesOf(servers, unannounced) : [];
  // An empty database is created by a copy, and a table that is gone by now may have taken the place of a kept one.
  const mayAdd = hasRun && former.length === 0 && !others.every((scope) => onlyNarrows(scope, config));
  if (added.length > 0 || mayAdd) {
    const obstacle = former.length > 0 ? "other tables are being added" : await obstacleTo(servers, split);
    if (obstacle !== null && added.length > 0) {
      if (others.length === used.length) await saveScope(target, config, "used_scope", signal);
      return { former, warnings: added.map(({ from }) => dmErrors.uncopiedTable([from, obstacle])) };
    }
    if (obstacle === null) for (const scope of others) await saveScope(target, { ...config, ...scope }, "former_scope", signal);
  }
  await acceptScope(target, config, signal);
  return { former: await loadFormer(), warnings: [] };
}

/** Why the added tables cannot be copied now; null if they can. */
async function obstacleTo(servers: Servers, split: Split): Promise<string | null> {
  const { mode, shardMode, until } = servers.config;
  if (mode === "incremental") return "`task-mode: incremental` copies nothing";
  if (shardMode !== "") return "a task with `shard-mode` cannot add tables";
  if (until !== undefined) return "the task has an --until";
  try {
    await surveyAdded(servers, split);
    return null;
  } catch (error) {
    if (dmErrors.addedTableHasRows.is(error) || dmErrors.addedTableCascades.is(error)) return error.detail;
    throw error;
  }
}
