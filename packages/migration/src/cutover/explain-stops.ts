/** A worker knows only that its subtask is stopped. The master adds the reason if that is a cutover. */
import type { Metastore } from "@skein/metastore";
import type { BlockerMessage, QueryStatusListMessage, SubTaskStatusMessage } from "../wire/messages.ts";
import { describeRecord, openRecord, ownerOfWayBack } from "./record.ts";

export async function explainStops(store: Metastore, status: QueryStatusListMessage): Promise<QueryStatusListMessage> {
  const explain = async (subtask: SubTaskStatusMessage): Promise<SubTaskStatusMessage> => {
    const blocker = subtask.stage === "Stopped" ? await blockerOf(store, subtask.name) : null;
    return blocker === null || subtask.detail == null ? subtask : { ...subtask, detail: { ...subtask.detail, blockers: [blocker] } };
  };
  const sources = status.sources.map(async (source) => ({
    ...source,
    subTaskStatus: await Promise.all(source.subTaskStatus.map(explain)),
  }));
  return { ...status, sources: await Promise.all(sources) };
}

async function blockerOf(store: Metastore, name: string): Promise<BlockerMessage | null> {
  const { task, record } = (await ownerOfWayBack(store, name)) ?? { task: name, record: (await openRecord(store, name)).value };
  if (record === null) return null;
  const what = `task ${task} ${describeRecord(record)}`;
  if (record.phase !== "done") return { what: `${what}. The old side may be read-only`, nextStep: `dmctl cutover ${task} --status` };
  // The direction in use was stopped by somebody else.
  if (record.wayBack !== null && record.back === (name === task)) return null;
  const command = `dmctl cutover ${task}${record.back ? "" : " --back"}`;
  const nextStep = record.wayBack === null ? `Remove it with \`dmctl stop-task ${name}\`.` : `None. \`${command}\` would start it again.`;
  return { what: `${what}, so this direction rests`, nextStep };
}
