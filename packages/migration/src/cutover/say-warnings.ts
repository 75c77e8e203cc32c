/** The proof reads only rows, and the status loses its warnings when the task stops. */

import type { Pairing } from "../compare/catalog.ts";
import { compareDefinition, showTable } from "../compare/definitions.ts";
import type { SubtaskConfig } from "../config/subtask-config.ts";
import { forwardTaskOf } from "../config/way-back-names.ts";
import { tableKind } from "../copy/core/row-rules.ts";
import { createRouter } from "../filter/core/router.ts";
import { nameFolding, readServerDefaults } from "../sync/ddl/server-defaults.ts";
import type { RunContext } from "./run-context.ts";

const shownMax = 20;

export async function sayWarnings(run: RunContext, pairings: readonly Pairing[], signal: AbortSignal): Promise<void> {
  const { task, progress } = run;
  const say = (line: string) => {
    if (!progress.lines.includes(line)) run.say(line);
  };
  for (const [at, config] of task.subtasks.entries()) {
    const { sourceId, name } = config;
    const { total = 0, first = [] } = (await task.status(sourceId, signal))?.warnings ?? {};
    const shown = first.slice(0, shownMax);
    for (const { ErrCode, Message } of shown) say(`Warning ${ErrCode} of source ${sourceId}: ${Message}`);
    if (total > shown.length) say(`Warning: source ${sourceId} has ${total - shown.length} more; see \`query-status ${name} --why\`.`);
    // The worker compares definitions in turns, so its status may lack a change that was just made in the target.
    const known = new Set(first.map(({ Message }) => Message));
    const fresh = (await compareDefinitions(run, config, at, pairings, signal)).filter(({ detail }) => !known.has(detail));
    for (const { code, detail } of fresh.slice(0, shownMax)) say(`Warning ${code} of source ${sourceId}: ${detail}`);
    if (fresh.length > shownMax) say(`Warning: ${fresh.length - shownMax} more definitions of source ${sourceId} differ.`);
  }
}

async function compareDefinitions(
  { servers }: RunContext,
  config: SubtaskConfig,
  at: number,
  pairings: readonly Pairing[],
  signal: AbortSignal,
) {
  using source = await servers.at(at).pool.acquire(signal);
  using target = await servers.target.pool.acquire(signal);
  const names = {
    router: createRouter(config.routes, config),
    foldName: nameFolding(await readServerDefaults(target.connection, signal)),
    formerCollations: config.formerCollations,
    isWayBack: forwardTaskOf(config) !== null,
  };
  const warnings = [];
  for (const place of pairings.flatMap(({ table, sources }) => (table === null ? [] : sources)).filter(({ server }) => server === at)) {
    const own = await showTable(source.connection, place, signal);
    if (own === null || tableKind(own.definition) === "sequence") continue;
    const { warning } = await compareDefinition(own, target.connection, names, signal);
    if (warning !== null) warnings.push(warning);
  }
  return warnings;
}
