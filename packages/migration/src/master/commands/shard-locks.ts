/** `shard-ddl-lock`. */
import type { Message } from "@skein/rpc";
import type { SubtaskConfig } from "../../config/subtask-config.ts";
import { asCodedError, dmErrors } from "../../errors.ts";
import { shardName } from "../../shard/core/group.ts";
import { hasLocks, readLocks, type TaskLock, unlockLock } from "../../shard/task-locks.ts";
import type { SchedulerState } from "../core/scheduler.ts";
import { answering, list, text } from "../request.ts";
import type { MasterService, ServiceContext } from "../service-context.ts";
import { subtasksOf } from "../stored-configs.ts";

export function shardLockCommands(context: ServiceContext): Pick<MasterService, "ShowDDLLocks" | "UnlockDDLLock"> {
  const { world } = context;
  return {
    ShowDDLLocks: answering(
      async (request, signal): Promise<Message> => {
        const [name, sources] = [text(request, "task"), list(request, "sources")];
        const tasks = shardedTasks(context, (await context.leader()).state).filter((task) => name === "" || task.name === name);
        const isWanted = (lock: TaskLock) => sources.length === 0 || lock.sources.some((source) => sources.includes(source));
        // One target that is down must not hide the locks in the others.
        const failures: string[] = [];
        const found = await Promise.all(
          tasks.map(async (task) => {
            const locks = await readLocks(world, task, signal).catch((error: unknown) => {
              signal.throwIfAborted();
              failures.push(`task ${task.name}: ${asCodedError(error).message}`);
              return [];
            });
            return locks.filter(isWanted).map((lock) => lockMessage(task, lock));
          }),
        );
        const locks = found.flat();
        const msg = failures.length > 0 ? failures.sort().join("; ") : locks.length === 0 ? "no DDL lock exists" : "";
        return { result: failures.length < tasks.length || tasks.length === 0, msg, locks };
      },
      { locks: [] },
    ),
    UnlockDDLLock: answering(async (request, signal) => {
      const { state } = await context.leader();
      const id = text(request, "ID");
      if (!id.includes("-`")) return { result: false, msg: "can't find task name from lock-ID" };
      const [source = "", ...more] = list(request, "sources");
      const shard = { source, schema: text(request, "database"), table: text(request, "table") };
      for (const task of shardedTasks(context, state).filter(({ name }) => id.startsWith(`${name}-\``))) {
        const isOptimistic = task.shardMode === "optimistic";
        if (isOptimistic && (source === "" || more.length > 0))
          throw dmErrors.lockResolving(["optimistic locks should have only one source; name one shard with -s, -d and -t"]);
        const unlocking = {
          owner: text(request, "replaceOwner"),
          shard: isOptimistic || shard.table !== "" ? shard : null,
          action: request["op"] === "ExecLock" ? ("exec" as const) : ("skip" as const),
          isForced: request["forceRemove"] === true,
        };
        if (await unlockLock(world, task, id, unlocking, signal)) return { result: true, msg: "" };
      }
      throw dmErrors.lockMissing([id]);
    }, {}),
  };
}

/** One subtask of each task that may have locks. */
function shardedTasks({ cipher }: ServiceContext, state: SchedulerState): SubtaskConfig[] {
  const sourceOf = new Map([...state.subtasks].flatMap(([source, tasks]) => [...tasks.keys()].map((task) => [task, source] as const)));
  return [...sourceOf.keys()]
    .sort()
    .flatMap((task) => subtasksOf(state, task, [sourceOf.get(task) as string], (password) => cipher.decrypt(password)))
    .filter(hasLocks);
}

function lockMessage({ name, shardMode }: SubtaskConfig, { id, owner, statements, synced, unsynced, conflict }: TaskLock): Message {
  const lock = { ID: id, task: name, mode: shardMode, owner, DDLs: statements, synced, unsynced };
  if (conflict === null) return lock;
  const { shard, others, error } = conflict;
  return {
    ...lock,
    conflict: { shard: shardName(shard), DDLs: conflict.statements, otherDDLs: others, what: error.detail, nextStep: error.workaround },
  };
}
