/** What a cutover looks at besides the rows. Each function says its findings, and returns the names of those that block. */

import type { CodedError } from "@skein/base";
import type { Pairing } from "../compare/catalog.ts";
import { nameOf } from "../compare/core/compared-table.ts";
import { compareDefinition, showTable } from "../compare/definitions.ts";
import { departedSources } from "../compare/extra-rows.ts";
import type { SubtaskConfig } from "../config/subtask-config.ts";
import { forwardTaskOf } from "../config/way-back-names.ts";
import { tableKind } from "../copy/core/row-rules.ts";
import { dmErrors } from "../errors.ts";
import { createRouter } from "../filter/core/router.ts";
import { blockingNames, blockingOf, differenceNames, findingName, isAccepted, standingText } from "../findings.ts";
import { clusterSubtasks } from "../master/stored-configs.ts";
import { nameFolding, readServerDefaults } from "../sync/ddl/server-defaults.ts";
import { redefinedTables } from "../target/core/omission.ts";
import { listOmissions } from "../target/omission-store.ts";
import { hiddenObjects, missingObjects, unselectedTables } from "./left-behind.ts";
import type { OldAccount } from "./old-accounts.ts";
import type { RunContext } from "./run-context.ts";
import { settingDifferences } from "./settings.ts";

type Finding = Pick<CodedError, "code" | "detail" | "workaround">;

const shownMax = 40;

/** Before any row is compared. */
export async function sayAllFindings(
  run: RunContext,
  pairings: readonly Pairing[],
  accounts: readonly OldAccount[],
  signal: AbortSignal,
): Promise<string[]> {
  const { task, servers } = run;
  const unselected = await unselectedTables(servers, task.subtasks, pairings, signal);
  if (unselected !== "") run.say(`The task neither replicates nor compares these tables: ${unselected}.`);
  const departed = (await departedSources(task, servers, signal)).map((id) =>
    dmErrors
      .changesMissed([`source ${id} has left the task, or was never started. It stays writable, and its tables are not compared`])
      .with({ workaround: "Please start it again with `start-task -s`, unless it is no longer used." }),
  );
  const found = [...(await psayChangingFindings(run, signal)), ...departed, ...accounts.flatMap(hiddenObjects)];
  return await sayChangingFindings(run, pairings, signal, [...found, ...(await settingDifferences(servers, signal))]);
}

/** Quick enough to repeat while writes are stopped, since the comparison may have taken hours. */
export async function sayChangingFindings(
  run: RunContext,
  pairings: readonly Pairing[],
  signal: AbortSignal,
  others: readonly CodedError[] = [],
): Promise<string[]> {
  const { task, servers } = run;
  const findings: Finding[] = [...others, ...(await missingObjects(servers, task.subtasks, signal))];
  const [unlisted, excused]: [string[], string[]] = [[], []];
  for (const [at, config] of task.subtasks.entries()) {
    const status = await task.status(config.sourceId, signal);
    if (status === undefined) throw dmErrors.notReplicating([config.name, config.sourceId, "its worker does not answer"]);
    const { first = [], blocking = [] } = status.warnings ?? {};
    // The worker compares definitions in turns, so its status may lack a difference, or show one that is mended.
    const { differences, compared } = await compareDefinitions(run, config, at, pairings, signal);
    const listed = first.map(({ ErrCode, Message, Workaround }) => ({ code: ErrCode, detail: Message, workaround: Workaround }));
    findings.push(...differences, ...listed.filter((finding) => !compared.has(findingName(finding))));
    unlisted.push(...blocking.filter((name) => !compared.has(name)));
    excused.push(...differenceNames(redefinedTables(await listOmissions(servers.target.pool, config, signal))));
  }
  return sayFindings(run, findings, { unlisted, excused });
}

/** `unlisted` are the names of blocking findings whose texts the status may have left out. */
export function sayFindings(
  { task, request, progress, say }: RunContext,
  findings: readonly Finding[],
  { unlisted = [], excused = [] }: { readonly unlisted?: readonly string[]; readonly excused?: readonly string[] } = {},
): string[] {
  const accept = [...task.subtasks.flatMap((config) => config.accept ?? []), ...request.accept, ...excused];
  const blocking = [...new Set([...blockingNames(findings, accept), ...unlisted.filter((name) => !isAccepted(name, accept))])];
  const blocks = new Set(blockingOf(findings, accept));
  const lines = new Set(
    [...blocks, ...findings].map((finding) => {
      const line = `Warning ${finding.code} (${standingText(finding, blocking)}): ${finding.detail}`;
      return blocks.has(finding) ? `${line}. ${finding.workaround}` : line;
    }),
  );
  const more = lines.size > shownMax ? [`There are ${lines.size - shownMax} more findings.`] : [];
  for (const line of [...lines.values().take(shownMax), ...more]) if (!progress.lines.includes(line)) say(line);
  return blocking;
}

/** Plain notes are advice for a start. A check that fails may hide a finding, so it is one itself. */
async function psayChangingFindings({ master, leader, task }: RunContext, signal: AbortSignal): Promise<CodedError[]> {
  const others = clusterSubtasks(leader.state, (password) => master.cipher.decrypt(password));
  const options = { errorCount: shownMax, warnCount: 0, startTime: "", isRunning: true, ...others, signal };
  const { report, findings } = await master.parts.checkTask(task.subtasks, options);
  const failures = report.results.flatMap(({ name, errors = [], instruction = "" }) =>
    errors
      .filter(({ severity }) => severity === "fail")
      .map(({ short_error }) => dmErrors.checkFailed([name, short_error, ""]).with({ workaround: instruction })),
  );
  return [...failures, ...findings.filter(({ code }) => code !== dmErrors.note.code)];
}

/** `compared` has the name that a difference would have, for each table. */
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
  const [differences, tables]: [CodedError[], string[]] = [[], []];
  for (const place of pairings
    .flatMap(({ table, isSkipped, sources }) => (table === null && !isSkipped ? [] : sources))
    .filter(({ server }) => server === at)) {
    const own = await showTable(source.connection, place, signal);
    if (own === null || tableKind(own.definition) === "sequence") continue;
    const { warning } = await compareDefinition(own, target.connection, names, signal);
    tables.push(nameOf(place));
    if (warning !== null) differences.push(warning);
  }
  return { differences, compared: new Set(differenceNames(tables)) };
}
