/** `cutover`. The hook is dmctl's business: no server ever receives or runs it. */
import { type CutoverProgress, type CutoverRequest, noProgress, requestDefaults } from "../../cutover/core/messages.ts";
import { CutoverRun, operations } from "../../cutover/cutover-run.ts";
import { type CutoverRecord, describeRecord, openRecord, ownerOfWayBack } from "../../cutover/record.ts";
import { dmErrors } from "../../errors.ts";
import { sourcesOfTask } from "../core/scheduler.ts";
import { answering } from "../request.ts";
import type { MasterService, ServiceContext } from "../service-context.ts";
import type { WorkerQuestions } from "../worker-questions.ts";

export function cutoverCommands(master: ServiceContext, questions: WorkerQuestions): Pick<MasterService, "Cutover"> {
  // The last run of each task. A dry run never replaces a real one.
  const realRuns = new Map<string, CutoverRun>();
  const dryRuns = new Map<string, CutoverRun>();

  const answer = async (request: CutoverRequest): Promise<CutoverProgress> => {
    const { task, op } = request;
    const leader = await master.leader();
    const { value: record } = await openRecord(master.store, task);
    if (record === null && sourcesOfTask(leader.state, task).length === 0) throw dmErrors.subtasksMissing([task]);
    const owner = record === null ? await ownerOfWayBack(master.store, task) : null;
    if (owner !== null) {
      const command = `cutover ${owner.task}${owner.record.back === (owner.record.phase === "done") ? "" : " --back"}`;
      throw dmErrors.cutoverState([task, `is the way back of task ${owner.task}: use \`${command}\``]);
    }
    const runs = op === "dry-run" ? dryRuns : realRuns;
    const last = runs.get(task);
    if (op === "status") return last?.progress.running === true ? last.progress : storedProgress(task, record);
    if (!Object.hasOwn(operations, op)) throw dmErrors.stageInvalid([op]);
    if (last?.id === request.run) return last.poll();
    // An unknown run may also come from a former leader, and then continues here.
    const isReplaced = last !== undefined && (last.progress.running || last.replacedId === request.run);
    if (isReplaced && !request.takesOver) throw dmErrors.cutoverState([task, "was taken over by another cutover command"]);
    const run = new CutoverRun({ master, questions, leader, request }, op, last);
    runs.set(task, run);
    return run.poll();
  };
  return { Cutover: answering(async (request) => ({ result: true, msg: "", ...(await answer({ ...requestDefaults, ...request })) }), {}) };
}

function storedProgress(task: string, record: CutoverRecord | null): CutoverProgress {
  const lines = [`Task ${task} ${describeRecord(record)}.`];
  if (record?.phase !== "done") return { ...noProgress(record?.back ?? false), phase: record?.phase ?? "none", lines };
  const late = record.lateTables.join(", ");
  lines.push(late === "" ? `At that time: ${record.summary}` : `The old side was written after the last comparison: ${late}.`);
  return { ...noProgress(record.back), phase: "done", verdict: late === "" ? "equal" : "different", lines };
}
