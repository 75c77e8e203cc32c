/** Takes a journalled operation to one of its two ends: completed or undone. */
import type { Disk } from "@skein/base";
import { operationErrors } from "../errors/operation-errors.ts";
import { asCoded, reasonOf } from "./failure.ts";
import { beginJournal, beginning, endJournal, type Journal, type Operation, type Position, savePosition } from "./journal.ts";
import { type Runner, runPlan } from "./runner.ts";

export interface Course {
  readonly direction: Position["direction"];
  readonly rollsBackOnFailure: boolean;
  /** The full command line for `resume` or `rollback`. */
  readonly commandFor: (verb: string) => string;
}

export async function runOperation(runner: Runner, disk: Disk, folder: string, journal: Journal, course: Course): Promise<void> {
  let current = journal;
  const walk = async (direction: Position["direction"]) => {
    await runPlan(runner, journal.plan, turned(current, direction), async (position) => {
      await savePosition(disk, folder, position);
      current = { ...journal, position };
    });
    await endJournal(disk, folder);
  };
  const unfinished = (error: unknown, remedy = asCoded(error).workaround) => {
    const undo = isCommitted(current) ? "" : ` or undo it with \`${course.commandFor("rollback")}\``;
    const advice = `The operation is unfinished. Complete it with \`${course.commandFor("resume")}\`${undo}.`;
    if (operationErrors.interrupted.is(error)) return error.with({ workaround: advice });
    const force = current.plan[current.position.stage]?.isEssential ? "" : " Add --force to skip what stays down.";
    return asCoded(error).with({ workaround: `${remedy}\n${advice}${force}` });
  };
  try {
    await walk(course.direction);
  } catch (error) {
    if (!course.rollsBackOnFailure || runner.signal.aborted || isCommitted(current)) throw unfinished(error);
    runner.progress.warn(`Rolling back, because: ${reasonOf(error).split("\n", 1)[0]}`);
    await walk("back").catch((second: unknown) => {
      if (operationErrors.interrupted.is(second)) throw unfinished(error);
      throw unfinished(error, `The rollback stopped: ${reasonOf(second)}`);
    });
    throw asCoded(error).with({ workaround: `The operation was rolled back. ${asCoded(error).workaround}` });
  }
}

/**
 * For a command that can be repeated only until it has saved the metadata, because its instances are then unknown. From there
 * on it keeps a journal, so that the remaining stages still run if the control machine dies.
 */
export async function runJournallingEnd(runner: Runner, disk: Disk, folder: string, operation: Operation): Promise<void> {
  try {
    await runPlan(runner, operation.plan, beginning, async (position) => {
      if (isCommitted({ ...operation, position })) await beginJournal(disk, folder, operation, position);
    });
  } finally {
    await endJournal(disk, folder);
  }
}

/** The position from which the operation continues in `direction`. */
export function turned(journal: Journal, direction: Position["direction"]): Position {
  if (direction === "back" && isCommitted(journal)) throw operationErrors.committed([journal.command]);
  return journal.position.direction === direction ? journal.position : { direction, stage: journal.position.stage, done: [] };
}

function isCommitted({ plan, position }: Journal): boolean {
  return plan.slice(0, position.stage + 1).some(({ commits }) => commits);
}
