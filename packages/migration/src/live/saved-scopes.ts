/**
 * `<task>_former_scope` in the target lists the scopes that updates have replaced, until the added tables have their history. It is
 * in the target so that it outlives `stop-task`, like the checkpoint. The master only appends, and a worker deletes only what it has
 * read, so an update that races with the end of the previous one is not lost.
 *
 * `<task>_used_scope` lists those that replication has run with, which shows tables that came in without an update (`changed-scope.ts`).
 */
import { hash } from "node:crypto";
import { type Connection, quoteText } from "@skein/mysql";
import type { SubtaskConfig } from "../config/subtask-config.ts";
import type { Scope } from "../filter/core/table-selection.ts";
import { metaTableOptions } from "../target/core/meta-tables.ts";
import { scopeText } from "./core/scopes.ts";
import { metaName, rowsIfThere } from "./servers.ts";

export interface SavedScope extends Scope {
  readonly number: number;
}

type ScopeList = "former_scope" | "used_scope";

const digest = (text: string) => hash("sha256", text).slice(0, 12);

/** Added tables keep their progress and their fence in the task's meta tables, as if they came from a source with this id. */
export const addedId = (former: readonly SavedScope[], present: Scope): string =>
  addedIdPrefix(present) + digest(`${former.at(-1)?.number} ${scopeText(present)}`);

export const addedIdPrefix = ({ sourceId }: Scope): string => `+${digest(sourceId)}`;

/** Whether records with this id belong to one of these sources. */
export const isIdOfAny = (scopes: readonly Scope[], id: string): boolean =>
  scopes.some((scope) => id === scope.sourceId || id.startsWith(addedIdPrefix(scope)));

/** Oldest first. */
export async function loadScopes(target: Connection, config: SubtaskConfig, list: ScopeList, signal: AbortSignal): Promise<SavedScope[]> {
  const sql = `SELECT number, scope FROM ${metaName(config, list)} WHERE id = ${quoteText(config.sourceId)} ORDER BY number`;
  const rows = (await rowsIfThere(target, sql, signal)) ?? [];
  const { name, metaSchema } = config;
  return rows.map(([number, text = ""]) => ({ ...(JSON.parse(text) as Scope), name, metaSchema, number: Number(number) }));
}

export async function saveScope(target: Connection, config: SubtaskConfig, list: ScopeList, signal: AbortSignal): Promise<void> {
  const table = metaName(config, list);
  await target.execute(
    `CREATE TABLE IF NOT EXISTS ${table} (number bigint NOT NULL AUTO_INCREMENT PRIMARY KEY, id varchar(64) NOT NULL, scope longtext NOT NULL) ${metaTableOptions}`,
    signal,
  );
  await target.execute(`INSERT INTO ${table} (id, scope) VALUES (${quoteText(config.sourceId)}, ${quoteText(scopeText(config))})`, signal);
}

/** From now on, every table of this scope counts as having its history. */
export async function acceptScope(target: Connection, config: SubtaskConfig, signal: AbortSignal): Promise<void> {
  await saveScope(target, config, "used_scope", signal);
  const others = `id = ${quoteText(config.sourceId)} AND scope <> ${quoteText(scopeText(config))}`;
  await target.execute(`DELETE FROM ${metaName(config, "used_scope")} WHERE ${others}`, signal);
}
