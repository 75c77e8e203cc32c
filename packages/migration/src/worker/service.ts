/** `pb.Worker`: what a master asks. Failures of a request are answers with `result: false`, as TiDB DM's masters expect. */

import type { World } from "@skein/base";
import type { Message, UnaryHandler } from "@skein/rpc";
import { asCodedError, dmErrors } from "../errors.ts";
import type { PurgeRule } from "../relay/core/purge.ts";
import type { Relay } from "../relay/relay.ts";
import { validatorMethods } from "../validation/worker-methods.ts";
import type { CommonWorkerResponse, QueryStatusMessage } from "../wire/messages.ts";
import { sourceHeader } from "../wire/wire.ts";
import type { Duties } from "./duties.ts";
import type { SourceWorker } from "./source-worker.ts";
import type { Subtask } from "./subtask.ts";
import type { SchemaRequest, SyncControl } from "./unit-context.ts";

export interface WorkerServiceOptions {
  readonly world: World;
  readonly name: string;
  readonly configToml: string;
  readonly duties: Duties;
}

interface SourceOptions extends WorkerServiceOptions {
  readonly sourceId: string;
  readonly source: () => SourceWorker | null;
  readonly relay: Relay | null;
}

/** A call that names no source is about the worker's first. */
export function workerService(options: WorkerServiceOptions): Readonly<Record<string, UnaryHandler>> {
  const { sources, relays } = options.duties;
  const about = (header: string | null) => {
    const sourceId = header === null ? ([...sources.keys(), ...relays.keys()][0] ?? "") : decodeURIComponent(header);
    return sourceService({ ...options, sourceId, source: () => sources.get(sourceId) ?? null, relay: relays.get(sourceId) ?? null });
  };
  const routed =
    (method: string): UnaryHandler =>
    (request, call) =>
      (about(call.metadata(sourceHeader))[method] as UnaryHandler)(request, call);
  return Object.fromEntries(Object.keys(about(null)).map((method) => [method, routed(method)]));
}

function sourceService(options: SourceOptions): Readonly<Record<string, UnaryHandler>> {
  const { name } = options;
  const bound = (): SourceWorker => {
    const source = options.source();
    if (source === null) throw dmErrors.workerNoSource([]);
    return source;
  };
  const common = async (act: (source: SourceWorker) => Promise<string>): Promise<CommonWorkerResponse> => {
    try {
      const source = bound();
      return { result: true, msg: await act(source), source: source.sourceId, worker: name };
    } catch (error) {
      return { result: false, msg: asCodedError(error).message, source: options.source()?.sourceId ?? "", worker: name };
    }
  };

  return {
    QueryStatus: async (request) => (await queryStatus(options, text(request, "name"))) as never,
    HandleError: async (request) =>
      (await common(async (source) => {
        const subtask = subtaskOf(source, text(request, "task"));
        const op = text(request, "op") as Parameters<SyncControl["handleError"]>[0]["op"];
        const binlogPos = text(request, "binlogPos");
        const command = { op, binlogPos, sqls: (request["sqls"] as string[] | undefined) ?? [] };
        const answer = (await source.instructPaused(subtask.name, command)) ?? (await syncControlOf(subtask).handleError(command));
        // An instruction that fixes the current error resumes the subtask automatically.
        if (op !== "List" && subtask.state.stage === "Paused" && subtask.state.result?.isCanceled === false) source.resume(subtask.name);
        return answer;
      })) as never,
    OperateSchema: async (request) =>
      (await common(async (source) => {
        const subtask = subtaskOf(source, text(request, "task"));
        const op = request["op"] as SchemaRequest["op"];
        if (subtask.state.stage !== "Paused" && op !== "ListMigrateTargets") throw dmErrors.stageNotPaused([subtask.state.stage]);
        return syncControlOf(subtask).operateSchema(request as unknown as SchemaRequest);
      })) as never,
    // Loaded on demand: it brings a native module that a worker needs for nothing else.
    OperateV1Meta: async (request) => (await import("../v1-import/worker-meta.ts")).operateV1Meta(options.world, request),
    ReloadSubtask: async (request) => (await common((source) => source.reload(text(request, "task")).then(() => ""))) as never,
    GetWorkerCfg: async () => ({ cfg: options.configToml }),
    CheckSubtasksCanUpdate: async (request) => {
      try {
        const task = taskNameOf(text(request, "subtaskCfgTomlString"));
        const subtask = subtaskOf(bound(), task);
        if (subtask.state.stage === "Stopped") return { success: true, msg: "" }; // nothing runs that could mind
        if (subtask.state.stage !== "Paused") throw dmErrors.stageNotPaused([subtask.state.stage]);
        const unit = subtask.status().unit;
        if (unit !== "Sync") throw dmErrors.updateUnit([unit]);
        return { success: true, msg: "" };
      } catch (error) {
        return { success: false, msg: asCodedError(error).message };
      }
    },
    PurgeRelay: async (request) => {
      const names = { source: options.sourceId, worker: name };
      try {
        return { result: true, msg: (await options.relay?.purge(purgeRule(request))) ?? "", ...names };
      } catch (error) {
        return { result: false, msg: asCodedError(error).message, ...names };
      }
    },
    ...validatorMethods(options.world, () => bound().validations),
  };
}

function purgeRule(request: Message): PurgeRule {
  const modifiedBeforeMs = request["inactive"] === true ? Number.POSITIVE_INFINITY : Number(request["time"] ?? 0) * 1000;
  if (modifiedBeforeMs > 0) return { kind: "limits", modifiedBeforeMs, missingBytes: 0 };
  return { kind: "before", segment: text(request, "subDir"), name: text(request, "filename") };
}

async function queryStatus(options: SourceOptions, task: string): Promise<QueryStatusMessage> {
  const worker = options.name;
  const relayStatus = (await options.relay?.status()) ?? null;
  const source = options.source();
  if (source === null && relayStatus === null)
    return {
      result: false,
      msg: dmErrors.workerNoSource([]).message,
      sourceStatus: { source: "", worker, result: null, relayStatus: null },
      subTaskStatus: [],
    };
  const asked = source?.subtasks.filter(({ name }) => task === "" || name === task) ?? [];
  await Promise.all(asked.map(async ({ syncControl }) => syncControl?.confirmSynced()));
  const subTaskStatus = source?.status(task) ?? [];
  return {
    result: true,
    msg: subTaskStatus.length === 0 ? "no sub task started" : "",
    sourceStatus: { source: options.sourceId, worker, result: null, relayStatus },
    subTaskStatus,
  };
}

function subtaskOf(source: SourceWorker, name: string): Subtask {
  const subtask = source.subtask(name);
  if (subtask === null) throw dmErrors.subtaskMissing([name]);
  return subtask;
}

/** Operators speak to the sync unit that runs, or that an error has just ended (its hooks outlive its run). */
function syncControlOf(subtask: Subtask): SyncControl {
  const unit = subtask.syncControl;
  if (unit === null) throw dmErrors.notSyncer([subtask.status().unit]);
  return unit;
}

function text(request: Message, field: string): string {
  const value = request[field];
  return typeof value === "string" ? value : "";
}

function taskNameOf(toml: string): string {
  return /^name = "(.*)"$/m.exec(toml)?.[1] ?? "";
}
