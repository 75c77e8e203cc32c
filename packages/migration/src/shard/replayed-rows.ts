/**
 * Safe mode overwrites the row in an insert's way, since that is usually its own result or a later state of it. It cannot be either if it
 * has other values than the insert, while the shard still has exactly those.
 */
import { sourceTable } from "../copy/source/source.ts";
import { dmErrors } from "../errors.ts";
import type { RowWarnings } from "../sync/guards/row-warnings.ts";
import type { TablePlan } from "../sync/rows/core/table-plan.ts";
import { textOf } from "../target/core/meta-tables.ts";
import { tableName } from "./core/group.ts";
import { keyCondition } from "./core/key-values.ts";
import { sameRow, type TakenKey } from "./core/taken-keys.ts";
import { formerRowError, mayHaveFormerRows } from "./former-rows.ts";
import type { RoutedShard } from "./key-collisions.ts";

type Options = Parameters<typeof mayHaveFormerRows>[0] & { readonly warnings: Pick<RowWarnings, "raise"> };

const rowsPerQueryMax = 100;

/** Throws 36144 if the rows would replace a row that no shard has any more, and warns if they may. */
export async function guardFormerRows(
  options: Options,
  shard: RoutedShard,
  plan: TablePlan,
  taken: readonly TakenKey[],
  signal: AbortSignal,
): Promise<void> {
  const { target, collisions, warnings } = options;
  if (taken.length === 0 || !(await mayHaveFormerRows(options, shard.route, signal))) return;
  const inTarget = (sql: string) => target.query(sql, signal);
  const differing = ({ key, row }: TakenKey) => `${plan.target} WHERE (${keyCondition(key)}) AND (${sameRow(plan, row)}) IS NOT TRUE`;
  const unchanged = ({ key, row }: TakenKey) =>
    `${sourceTable(shard.schema, shard.table)} WHERE (${keyCondition(key, shard.route.extracted)}) AND ${sameRow(plan, row)}`;
  const name = tableName(shard.route);
  let doubted: TakenKey | undefined;
  for (let from = 0; from < taken.length; from += rowsPerQueryMax) {
    const met = await having(taken.slice(from, from + rowsPerQueryMax), differing, inTarget);
    const [certain] = await having(met, unchanged, (sql) => collisions.ask(sql));
    if (certain !== undefined)
      throw formerRowError(shard.route, `${tableName(shard)} has a new row with ${shown(certain)}, and the target another`);
    for (const each of met) if (doubted === undefined && (await collisions.refuse(shard, each.key, inTarget)).hasStrangers) doubted = each;
  }
  if (doubted === undefined) return;
  const reason = `safe mode has replaced the row with ${shown(doubted)}, which may have been a kept one, or one of a shard that has left`;
  warnings.raise(`${name} replayed`, () => dmErrors.rowsInDoubt([name, reason]));
}

/** Those for which `from` finds a row. */
async function having(
  all: readonly TakenKey[],
  from: (taken: TakenKey) => string,
  ask: (sql: string) => Promise<{ readonly rows: readonly (readonly (string | null)[])[] } | null>,
): Promise<TakenKey[]> {
  const answer = all.length === 0 ? null : await ask(all.map((each, at) => `SELECT ${at} FROM ${from(each)}`).join(" UNION "));
  return (answer?.rows ?? []).flatMap(([at]) => all[Number(at)] ?? []);
}

const shown = ({ key }: TakenKey): string => key.columns.map((column, at) => `${column} = ${textOf(key.values[0]?.[at] ?? "")}`).join(", ");
