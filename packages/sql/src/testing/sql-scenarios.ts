import { fileURLToPath } from "node:url";
import { SqlError } from "@skein/expression";
import { parseScenario, runScenario, scenarioFiles, updateScenarios } from "@skein/sim";
import { expect, test } from "vitest";
import { sessionErrors } from "../session/errors.ts";
import { openDatabase, type TestResult, type TestSession } from "./open-database.ts";

/**
 * Defines a test for each scenario file in a folder. A step is SQL, and its output is the result of the last statement. A step that
 * starts with `ann>` runs in a session of that user; `root/2>` is a second session of root.
 */
export function sqlScenarios(folder: URL): void {
  test.each(scenarioFiles(fileURLToPath(folder)))("$name", async ({ text, update }) => {
    await using database = await openDatabase();
    const sessions = new Map<string, TestSession>();
    const heads = new Map(parseScenario(text).map(({ line, head }) => [line, head]));
    const { actual, expected } = await runScenario(text, async ({ line }) => {
      const [, name = "root", user = "root", sql = ""] = /^(?:((\w+)(?:\/\w+)?)> )?(.*)$/s.exec(heads.get(line) ?? "") ?? [];
      const session = sessions.get(name) ?? (await database.connect({ user, database: user === "root" ? "test" : null }));
      sessions.set(name, session);
      return session.execute(sql).then(resultText, errorText);
    });
    if (updateScenarios) update(actual);
    else expect(actual).toBe(expected);
  });
}

function resultText({ columns, rows, affectedRows, insertId, warnings }: TestResult): string {
  const table = [columns.map(({ name }) => name), ...rows].map((row) =>
    row.map((cell) => (cell === "" ? "''" : (cell ?? "NULL"))).join(" | "),
  );
  const summary = ["ok", affectedRows > 0 && `${affectedRows} affected`, insertId !== 0 && `id ${insertId}`].filter(Boolean).join(", ");
  return [
    ...(columns.length > 0 ? table : [summary]),
    ...warnings.map(({ level, errno, message }) => `${level} ${errno}: ${message}`),
  ].join("\n");
}

function errorText(error: unknown): string {
  if (!(error instanceof SqlError) || error.errno === sessionErrors.internal.errno) throw error;
  return `ERROR ${error.errno}: ${error.message}`;
}
