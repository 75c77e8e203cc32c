/** What else writes, or wrote, to the sides of a cutover. Its comparison sees only the task as it is now. */
import type { Pairing } from "../compare/catalog.ts";
import type { SubtaskConfig } from "../config/subtask-config.ts";
import { forwardTaskOf } from "../config/way-back-names.ts";
import { selectionOf } from "../filter/core/table-selection.ts";
import { subtasksOf } from "../master/stored-configs.ts";
import { openRecord } from "./record.ts";
import type { RunContext } from "./run-context.ts";

/** Each way back takes all new tables of its databases. */
export function warnOfOtherWaysBack({ leader, master, request, task, note }: RunContext, pairings: readonly Pairing[]): void {
  const { host, port } = task.subtasks[0].to;
  for (const [source, tasks] of leader.state.subtasks)
    for (const name of tasks.keys()) {
      const forward = forwardTaskOf({ name, sourceId: source });
      if (forward === null || forward === request.task) continue;
      const [other] = subtasksOf(leader.state, name, [source], (text) => master.cipher.decrypt(text));
      if (other?.from.host === host && other.from.port === port)
        warnOfSharedSchemas(
          note,
          other,
          pairings.map(({ target }) => target),
          "Both ways back would apply their changes",
        );
    }
}

/** A task that still runs from the old side brings the way back's new tables to the new side again, and so on without end. */
export function warnOfOtherWaysThere({ leader, master, task, note }: RunContext, pairings: readonly Pairing[]): void {
  const [{ sourceId, name: own, to }] = task.subtasks;
  for (const [name, stage] of leader.state.stages.get(sourceId) ?? []) {
    if (name === own || stage === "Stopped") continue;
    const [other] = subtasksOf(leader.state, name, [sourceId], (text) => master.cipher.decrypt(text));
    if (other?.to.host === to.host && other.to.port === to.port)
      warnOfSharedSchemas(
        note,
        other,
        pairings.flatMap(({ sources }) => sources),
        "Their rows would circle through the way back",
      );
  }
}

function warnOfSharedSchemas(note: RunContext["note"], other: SubtaskConfig, tables: readonly { schema: string }[], effect: string): void {
  const { filter } = selectionOf(other);
  const shared = [...new Set(tables.map(({ schema }) => schema))].filter((schema) => filter.schemaAllowed(schema));
  if (shared.length > 0) note(`create no tables in ${shared.join(", ")} while task ${other.name} runs too. ${effect}.`);
}

/** `read_only` belongs to the whole server, so a cutover that found it set relies on it too. */
export async function warnOfOtherCutovers({ leader, master, request, note }: RunContext, source: string, sinceMs: number): Promise<void> {
  for (const name of leader.state.subtasks.get(source)?.keys() ?? []) {
    const { value: record } = await openRecord(master.store, name);
    if (name !== request.task && record?.back === false && record.frozenAtMs >= sinceMs)
      note(`source ${source} is also the old side of task ${name}. Writes to its tables there no longer reach its new side.`);
  }
}
