/** Gathers the facts for the precheck of row images. */
import { type Connection, quoteTable } from "@skein/mysql";
import type { SubtaskConfig } from "../config/subtask-config.ts";
import { leanestRowImage } from "../copy/source.ts";
import { routedTables } from "../filter/core/table-selection.ts";
import type { CheckProblem } from "./core/report.ts";
import { rowImageProblems, type TablePair } from "./core/row-images.ts";
import { readTables, type Source, variable } from "./source-facts.ts";

/** `readPairs` is called only if the images are partial. */
export async function checkRowImages(
  connection: Connection,
  subtask: SubtaskConfig,
  readPairs: () => Promise<readonly TablePair[]>,
  signal: AbortSignal,
): Promise<CheckProblem[]> {
  const rowImage = await leanestRowImage(connection, signal);
  if (rowImage === "FULL") return [];
  const problems = rowImageProblems({
    rowImage,
    subtask,
    flavor: connection.flavor,
    showsReplaces: (await variable(connection, "binlog_annotate_row_events", signal)) !== "OFF",
    replacingPrograms: connection.flavor === "mariadb" ? await replacingPrograms(connection, signal) : [],
    tables: await readPairs(),
  });
  if ((await variable(connection, "binlog_row_image", signal)).toUpperCase() === rowImage) return problems;
  // That session may never touch the task's tables.
  return problems.map(({ short_error }) => ({ severity: "warn", short_error: `in a session, ${short_error}` }));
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

async function replacingPrograms(connection: Connection, signal: AbortSignal): Promise<string[]> {
  const { rows } = await connection.query(
    "SELECT TRIGGER_SCHEMA, TRIGGER_NAME, ACTION_STATEMENT FROM information_schema.TRIGGERS UNION ALL " +
      "SELECT ROUTINE_SCHEMA, ROUTINE_NAME, ROUTINE_DEFINITION FROM information_schema.ROUTINES WHERE ROUTINE_TYPE = 'FUNCTION'",
    signal,
  );
  return rows
    .filter(([, , body]) => /\bREPLACE\b(?!\s*\()/i.test(body ?? ""))
    .map(([schema, name]) => quoteTable(schema ?? "", name ?? ""));
}
