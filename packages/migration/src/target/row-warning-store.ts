/** Warnings that rows may differ, as stored in the target. The table exists only once there has been one. */
import { CodedError, type CodedErrorFields, hexDigest, type World } from "@skein/base";
import { type Pool, quoteTable, quoteText } from "@skein/mysql";
import type { SubtaskConfig } from "../config/subtask-config.ts";
import { metaTable, metaTableOptions, textLiteral, textOf } from "./core/meta-tables.ts";
import type { Target } from "./target.ts";
import { isMissingTable } from "./target-errors.ts";

export type WarningPlace = Pick<SubtaskConfig, "metaSchema" | "name" | "sourceId">;

export interface StoredWarning {
  /** Changes when the warning is raised again, so that a comparison which began earlier does not clear it. */
  readonly number: bigint;
  readonly key: string;
  readonly warning: CodedError;
}

/** Of the warning that a comparison of the target's table replaces, or withdraws if all rows are equal. */
export const comparedKey = (id: string): string => `${id} compared`;

/** The same for a warning that the target may have too many rows. A comparison that has to ignore such rows leaves it. */
export const surplusKey = (id: string): string => `${id} surplus`;

/** The same for a warning that equal counts withdraw. */
export const countedKey = (id: string): string => `${id} counted`;

/** The copy and replication may both find that a table has missed its filters. With one key, the status shows that once. */
export const pastFiltersKey = (table: string): string => `${table} copied anew`;

/** Of the warning that another server has taken the source's place, which the copy and replication may both find. */
export const replacedKey = "replaced";

/** Of the warning that a cutover leaves with the records of the task that it has stopped. */
export const cutoverKey = "way back";

type Queries = Pick<Pool, "query">;

const rowWarningTable = ({ metaSchema, name }: WarningPlace): string => metaTable(metaSchema, name, "row_warning");

export function createRowWarningTable(place: WarningPlace): string {
  return `CREATE TABLE IF NOT EXISTS ${rowWarningTable(place)} (
  \`number\` bigint NOT NULL AUTO_INCREMENT,
  \`id\` varchar(64) NOT NULL,
  \`digest\` char(64) NOT NULL,
  \`warning\` longtext NOT NULL,
  PRIMARY KEY (\`number\`),
  UNIQUE KEY (\`id\`,\`digest\`)
) ${metaTableOptions}`;
}

const digestOf = (key: string): string => textLiteral(hexDigest("sha256", Buffer.from(key)));

/** Gives a row if the warning is stored. For a connection in "text" mode. */
export function warningQuery({ metaSchema, name, sourceId }: WarningPlace, key: string): string {
  return `SELECT 1 FROM ${quoteTable(metaSchema, `${name}_row_warning`)} WHERE id = ${quoteText(sourceId)} AND digest = ${digestOf(key)}`;
}

/** Null removes the warning. */
export function warningStatement(place: WarningPlace, key: string, warning: CodedError | null): string {
  const [table, id, digest] = [rowWarningTable(place), textLiteral(place.sourceId), digestOf(key)];
  if (warning === null) return `DELETE FROM ${table} WHERE id = ${id} AND digest = ${digest}`;
  const { code, scope, level, detail, rawCause, workaround } = warning;
  const fields: CodedErrorFields = { code, class: warning.class, scope, level, detail, rawCause, workaround };
  return `REPLACE INTO ${table} (id, digest, warning) VALUES (${id}, ${digest}, ${textLiteral(JSON.stringify({ key, ...fields }))})`;
}

/** For the copy and a load, which show the stored warnings when they end. */
export async function storeWarning(
  { world, target, config }: { readonly world: World; readonly target: Pick<Target, "ensure">; readonly config: WarningPlace },
  key: string,
  warning: CodedError,
  signal: AbortSignal,
): Promise<void> {
  await target.ensure([createRowWarningTable(config), warningStatement(config, key, warning)], signal);
  world.log.warn("rows may differ in the target", { task: config.name, error: warning });
}

/** Oldest first. `target` is in "bytes" mode. */
export async function listWarnings(target: Queries, place: WarningPlace, signal: AbortSignal): Promise<StoredWarning[]> {
  const rows = await select(target, "`number`, warning", place, signal);
  const stored = rows.map(([number, text]) => {
    const { key, ...fields } = JSON.parse(textOf(text ?? "")) as CodedErrorFields & { readonly key: string };
    return { number: BigInt(number ?? 0), key, warning: new CodedError(fields) };
  });
  return stored.sort((a, b) => Number(a.number - b.number));
}

export async function countWarnings(target: Queries, place: WarningPlace, signal: AbortSignal): Promise<number> {
  return Number((await select(target, "COUNT(*)", place, signal))[0]?.[0] ?? 0);
}

/** Lists the warnings of all these sources. `clear` removes them, but none that was raised since, and returns their texts. */
export async function presentWarnings(target: Queries, places: readonly [WarningPlace, ...WarningPlace[]], signal: AbortSignal) {
  const all = (await Promise.all(places.map((place) => listWarnings(target, place, signal)))).flat();
  return {
    async clear(): Promise<string[]> {
      const numbers = all.map(({ number }) => number).join();
      if (all.length > 0) await target.query(`DELETE FROM ${rowWarningTable(places[0])} WHERE \`number\` IN (${numbers})`, signal);
      return all.map(({ warning }) => `${warning.code}: ${warning.detail}`);
    },
  };
}

async function select(target: Queries, what: string, place: WarningPlace, signal: AbortSignal) {
  try {
    return (await target.query(`SELECT ${what} FROM ${rowWarningTable(place)} WHERE id = ${textLiteral(place.sourceId)}`, signal)).rows;
  } catch (error) {
    if (isMissingTable(error)) return [];
    throw error;
  }
}
