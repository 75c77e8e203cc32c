/** The settings of `mydumpers` that choose tables and rows, tried on the source at hand. */
import { type Connection, quoteTable } from "@skein/mysql";
import { askedTables, parseExtraArguments, whereOf, whereSql } from "../copy/core/extra-args.ts";
import { zoneOffset } from "../expression/core/local-time.ts";
import { selectionOf } from "../filter/core/table-selection.ts";
import { knowsZone } from "../live/servers.ts";
import { type CheckProblem, missedTables } from "./core/report.ts";
import { refusalOf } from "./own-sql.ts";
import type { Source } from "./source-facts.ts";

export async function dumperProblems(source: Source, target: Connection, signal: AbortSignal): Promise<CheckProblem[]> {
  const { dumper } = source.subtask;
  const where = whereOf(source.subtask);
  const warnings = [
    ...(dumper.where !== "" && dumper.where !== where ? ["`--where` in `extra-args` replaces `where`; join the two with AND"] : []),
    ...(dependsOnZone(source, where) ? await zoneDoubts(source, target, signal) : []),
  ];
  return [
    ...(await whereRefusals(source, where, signal)),
    ...(await unmatchedArguments(source, signal)).flatMap(missedTables),
    ...warnings.map((text): CheckProblem => ({ severity: "warn", short_error: text })),
  ];
}

/** For a task that copies and replicates: `extra-args` choose the tables of the one, and the block-allow list those of the other. */
export function unevenSelection({ subtask, tables }: Source): CheckProblem[] {
  const asked = parseExtraArguments(subtask.dumper.extraArgs);
  const { filter } = selectionOf(subtask);
  const copied = askedTables(asked, filter);
  const uncopied = tables
    .filter(({ schema, table }) => !copied.tableAllowed(schema, table))
    .map(({ schema, table }) => `${schema}.${table}`);
  const unreplicated = asked.tables.filter((name) => {
    const [, schema, table] = /^(.*?)\.(.*)$/s.exec(name) ?? [];
    return schema !== undefined && table !== undefined && !filter.tableAllowed(schema, table);
  });
  const warn = ([first, ...others]: readonly string[], gap: string): CheckProblem[] => {
    const more = others.length === 0 ? "" : ` and ${others.length} more`;
    return first === undefined ? [] : [{ severity: "warn", short_error: `extra-args: ${gap}: ${first}${more}` }];
  };
  return [
    ...warn(uncopied, "tables that they leave out of the copy get only later changes"),
    ...warn(unreplicated, "tables of -T that the block-allow list leaves out are copied but not replicated"),
  ];
}

async function whereRefusals({ connection, tables }: Source, where: string, signal: AbortSignal): Promise<CheckProblem[]> {
  for (const { schema, table, definition } of where === "" ? [] : tables) {
    const name = quoteTable(schema, table);
    const refusal =
      definition === null ? null : await refusalOf(connection, `SELECT 1 FROM ${name} WHERE ${whereSql(where)} LIMIT 0`, signal);
    if (refusal !== null)
      return [{ severity: "fail", short_error: `\`where\` of \`mydumpers\` applies to every table, and fails for ${name}: ${refusal}` }];
  }
  return [];
}

async function unmatchedArguments({ subtask, connection }: Source, signal: AbortSignal): Promise<string[]> {
  const asked = parseExtraArguments(subtask.dumper.extraArgs);
  if (asked.tables.length + asked.databases.length + asked.filters.length === 0) return [];
  const { rows } = await connection.query("SELECT TABLE_SCHEMA, TABLE_NAME FROM information_schema.TABLES", signal);
  const filter = askedTables(asked, selectionOf(subtask).filter);
  const chosen = rows.filter(([schema, table]) => filter.tableAllowed(schema ?? "", table ?? ""));
  const [schemas, names] = [new Set(chosen.map(([schema]) => schema)), new Set(chosen.map((row) => row.join(".")))];
  const problems = [
    ...asked.tables.filter((name) => !names.has(name)).map((name) => `-T "${name}" matches no table; write schema.table`),
    ...asked.databases.filter((name) => !schemas.has(name)).map((name) => `-B "${name}" matches no database with tables to copy`),
  ];
  return (problems.length === 0 && chosen.length === 0 ? ["-f leaves no table to copy"] : problems).map((text) => `extra-args: ${text}`);
}

function dependsOnZone({ tables }: Source, where: string): boolean {
  const words = new Set(where.toLowerCase().match(/[\p{L}\p{N}_$]+/gu));
  return (
    words.values().some((word) => /^(?:now|sysdate|cur(?:date|time)|(?:current_|local)(?:date|time|timestamp)|\w*unix\w*)$/.test(word)) ||
    tables.some(({ definition }) =>
      definition?.columns.some(({ name, type }) => type.name === "timestamp" && words.has(name.toLowerCase())),
    )
  );
}

/** Midwinter and midsummer of 2024. */
const seasons = [1_705_000_000, 1_721_000_000];

async function zoneDoubts({ subtask: { timezone }, connection }: Source, target: Connection, signal: AbortSignal): Promise<string[]> {
  if (timezone !== "") {
    const isFixed = new Set(seasons.map((seconds) => zoneOffset(timezone, seconds))).size === 1;
    if (isFixed || (await knowsZone(connection, timezone, signal))) return [];
    return [`the source does not know ${timezone}, so \`where\` uses its present offset all year; load the source's time zone tables`];
  }
  const sql = "SELECT TIMESTAMPDIFF(MINUTE, '2024-01-15', CONVERT_TZ('2024-01-15', '+00:00', @@global.time_zone))";
  const offsets = await Promise.all([connection, target].map(async (server) => (await server.query(sql, signal)).rows[0]?.[0]));
  if (offsets[0] === offsets[1]) return [];
  return ["`where` is read in the source's time zone, but row filters (and TiDB DM) use the target's, which differs; set `timezone`"];
}
