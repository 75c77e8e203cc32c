/** The tables for which the task has left out a change, as stored in the target. The table exists only once there has been one. */
import type { Pool } from "@skein/mysql";
import type { SubtaskConfig } from "../config/subtask-config.ts";
import { rowsIfThere } from "../live/servers.ts";
import { metaTable, metaTableOptions, textLiteral, textOf } from "./core/meta-tables.ts";
import { isOfRows, type Omission } from "./core/omission.ts";

export type OmissionPlace = Pick<SubtaskConfig, "metaSchema" | "name" | "sourceId">;

type Queries = Pick<Pool, "query">;

const omissionTable = ({ metaSchema, name }: OmissionPlace): string => metaTable(metaSchema, name, "omission");

export function createOmissionTable(place: OmissionPlace): string {
  return `CREATE TABLE IF NOT EXISTS ${omissionTable(place)} (
  \`number\` bigint NOT NULL AUTO_INCREMENT,
  \`id\` varchar(64) NOT NULL,
  \`source_table\` varchar(300) NOT NULL,
  \`cause\` varchar(16) NOT NULL,
  PRIMARY KEY (\`number\`),
  UNIQUE KEY (\`id\`,\`source_table\`,\`cause\`)
) ${metaTableOptions}`;
}

/** A repeat gets a new number, so that a comparison which began earlier does not clear it. */
export function omissionStatement(place: OmissionPlace, { table, cause }: Omission): string {
  const values = [place.sourceId, table, cause].map(textLiteral);
  return `REPLACE INTO ${omissionTable(place)} (id, source_table, cause) VALUES (${values.join(", ")})`;
}

/** `target` is in "bytes" mode. */
export async function listOmissions(target: Queries, place: OmissionPlace, signal: AbortSignal) {
  const rows = await select(target, "`number`, source_table, cause", place, signal);
  return rows.map(([number = "0", table = "", cause]) => ({
    number: BigInt(number),
    table: textOf(table),
    cause: cause as Omission["cause"],
  }));
}

export async function countOmissions(target: Queries, place: OmissionPlace, signal: AbortSignal): Promise<number> {
  return Number((await select(target, "COUNT(*)", place, signal))[0]?.[0] ?? 0);
}

/** Lists those about rows, of all these sources. `clear` removes those that it is told to, unless they were noted again since. */
export async function presentOmissions(target: Queries, places: readonly [OmissionPlace, ...OmissionPlace[]], signal: AbortSignal) {
  const all = (await Promise.all(places.map((place) => listOmissions(target, place, signal)))).flat().filter(isOfRows);
  return {
    all,
    async clear(isSettled: (omission: Omission) => boolean): Promise<void> {
      const numbers = all.flatMap((omission) => (isSettled(omission) ? omission.number : [])).join();
      if (numbers !== "") await target.query(`DELETE FROM ${omissionTable(places[0])} WHERE \`number\` IN (${numbers})`, signal);
    },
  };
}

async function select(target: Queries, what: string, place: OmissionPlace, signal: AbortSignal): Promise<string[][]> {
  return (await rowsIfThere(target, `SELECT ${what} FROM ${omissionTable(place)} WHERE id = ${textLiteral(place.sourceId)}`, signal)) ?? [];
}
