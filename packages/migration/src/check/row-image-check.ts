/** Gathers the facts for the precheck of row images. */

import { type Connection, quoteTable } from "@skein/mysql";
import type { SubtaskConfig } from "../config/subtask-config.ts";
import { leanestRowImage } from "../copy/source/source.ts";
import { routedTables } from "../filter/core/table-selection.ts";
import { type CheckProblem, missedChanges } from "./core/report.ts";
import { rowImageProblems, type TablePair } from "./core/row-images.ts";
import { readGrants, readTables, type Source, variable } from "./source-facts.ts";
import { readPrograms, type SourceProgram } from "./source-programs.ts";

/** `readPairs` is called only if the images are partial. */
export async function checkRowImages(
  connection: Connection,
  subtask: SubtaskConfig,
  readPairs: () => Promise<readonly TablePair[]>,
  signal: AbortSignal,
): Promise<CheckProblem[]> {
  const rowImage = await leanestRowImage(connection, signal);
  if (rowImage === "FULL") return [];
  const programs = connection.flavor === "mariadb" ? await readPrograms(connection, signal) : [];
  const tables = await readPairs();
  const problems = rowImageProblems({
    rowImage,
    subtask,
    flavor: connection.flavor,
    showsReplaces: (await variable(connection, "binlog_annotate_row_events", signal)) !== "OFF",
    replacingPrograms: programs.filter(({ body }) => /\bREPLACE\b(?!\s*\()/i.test(body)).map(({ name }) => name),
    tables,
  });
  const schemas = new Set(tables.map(({ source }) => source.schema));
  problems.push(...programs.filter(({ schema }) => schemas.has(schema)).flatMap(unloggedAssignments));
  if (connection.flavor === "mariadb") problems.push(...(await unseenTriggers(connection, tables, signal)));
  if ((await variable(connection, "binlog_row_image", signal)).toUpperCase() === rowImage) return problems;
  // That session may never touch the task's tables.
  return problems.map((problem) => ({ ...problem, severity: "warn", short_error: `in a session, ${problem.short_error}` }));
}

export async function readTablePairs(source: Source, target: Connection, signal: AbortSignal): Promise<TablePair[]> {
  const routed = routedTables(source);
  const existing = await readTables(
    target,
    routed.map(({ route }) => route),
    signal,
  );
  return routed.flatMap(({ definition, route: { extracted } }, at) =>
    definition === null
      ? []
      : { source: definition, target: existing[at]?.definition ?? null, extracted: extracted.map(({ column }) => column) },
  );
}

function unloggedAssignments({ name, timing, body }: SourceProgram): CheckProblem[] {
  if (timing !== "BEFORE UPDATE" || !/\bNEW\b/i.test(body)) return [];
  const reason = `with a partial row image, the binlog lacks what the trigger ${name} sets during INSERT … ON DUPLICATE KEY UPDATE`;
  return missedChanges(reason);
}

async function unseenTriggers(connection: Connection, tables: readonly TablePair[], signal: AbortSignal): Promise<CheckProblem[]> {
  const grants = await readGrants(connection, signal);
  const unseen = tables.find(({ source }) => !grants.has("TRIGGER", source.schema, source.name))?.source;
  if (unseen === undefined) return [];
  const reason =
    "with a partial row image, the binlog lacks what a BEFORE UPDATE trigger sets during INSERT … ON DUPLICATE KEY UPDATE, and the source's " +
    `account cannot see whether tables such as ${quoteTable(unseen.schema, unseen.name)} have one; grant it TRIGGER, or set binlog_row_image = FULL`;
  return missedChanges(reason);
}
