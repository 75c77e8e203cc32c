/** `operate-source`: sources are added, removed, shown, enabled and disabled. */

import type { SourceConfig } from "../../config/source-config.ts";
import { parseSource } from "../../config/source-yaml.ts";
import { sourceFromToml, sourceToToml } from "../../config/stored.ts";
import { dmErrors } from "../../errors.ts";
import { updateSource } from "../../live/update-source.ts";
import type { CommonWorkerResponse } from "../../wire/messages.ts";
import { workerOf } from "../core/scheduler.ts";
import type { Leader } from "../leader.ts";
import { answering, list, text } from "../request.ts";
import type { MasterService, ServiceContext } from "../service-context.ts";
import { probeSource } from "../source-setup.ts";
import type { WorkerQuestions } from "../worker-questions.ts";

const unboundText = "source is added but there is no free worker to bound";
const notUpdatedText = "Update worker config is not supported by dm-ha now";

export function operateSourceCommands(context: ServiceContext, questions: WorkerQuestions): Pick<MasterService, "OperateSource"> {
  const { world, cipher } = context;
  const { waitForSource, waitForStage } = questions;
  const decrypt = (text: string) => cipher.decrypt(text);

  /** Adds all or none. */
  const start = async (leader: Leader, configs: readonly SourceConfig[], workerName: string, signal: AbortSignal) => {
    const added: string[] = [];
    try {
      for (const config of configs) {
        if (leader.state.sources.has(config.sourceId)) throw dmErrors.sourceExists([config.sourceId]);
        const complete = await probeSource(world, config, decrypt, signal);
        await leader.apply({ kind: "addSource", source: config.sourceId, toml: sourceToToml(complete), worker: workerName });
        added.push(config.sourceId);
      }
    } catch (error) {
      for (const source of added) await leader.apply({ kind: "removeSource", source });
      throw error;
    }
    return Promise.all(
      added.map(async (source): Promise<CommonWorkerResponse> => {
        const worker = workerOf(leader.state, source);
        if (worker === null) return { result: true, msg: unboundText, source, worker: "" };
        const isThere = await waitForSource(leader, source, worker, true, signal);
        return { result: isThere, msg: isThere ? "" : dmErrors.unexpectedResult([]).message, source, worker };
      }),
    );
  };

  const stop = async (leader: Leader, source: string, signal: AbortSignal): Promise<CommonWorkerResponse> => {
    const worker = workerOf(leader.state, source);
    await leader.apply({ kind: "removeSource", source });
    if (worker === null)
      return { result: true, msg: "source is stopped and hasn't bound to worker before being stopped", source, worker: "" };
    const isGone = await waitForSource(leader, source, worker, false, signal);
    return { result: isGone, msg: isGone ? "" : dmErrors.unexpectedResult([]).message, source, worker };
  };

  /** Those without a worker first. */
  const show = (leader: Leader, asked: readonly string[]): readonly CommonWorkerResponse[] =>
    (asked.length > 0 ? asked : [...leader.state.sources.keys()].toSorted())
      .map((source) => {
        const worker = workerOf(leader.state, source);
        return { result: true, msg: worker === null ? unboundText : "", source, worker: worker ?? "" };
      })
      .toSorted((a, b) => Number(a.worker !== "") - Number(b.worker !== ""));

  /** A source that is not enabled runs no tasks: those that run are paused, and continue when it is enabled. */
  const setEnabled = async (leader: Leader, source: string, isEnabled: boolean, signal: AbortSignal): Promise<CommonWorkerResponse[]> => {
    const toml = leader.state.sources.get(source);
    if (toml === undefined) throw dmErrors.sourceMissing([source]);
    const config = sourceFromToml(toml);
    if (config.enable === isEnabled) return [];
    const from = isEnabled ? "Paused" : "Running";
    const tasks = [...(leader.state.stages.get(source) ?? [])].filter(([, stage]) => stage === from).map(([task]) => task);
    const change = async () => leader.apply({ kind: "updateSource", source, toml: sourceToToml({ ...config, enable: isEnabled }) });
    if (isEnabled) await change();
    for (const task of tasks) await leader.apply({ kind: "setStage", task, sources: [source], stage: isEnabled ? "Running" : "Paused" });
    const answers = await Promise.all(tasks.map((task) => waitForStage(leader, task, source, isEnabled ? "Resume" : "Pause", signal)));
    if (!isEnabled) await change();
    return answers;
  };

  return {
    OperateSource: answering(
      async (request, signal) => {
        const leader = await context.leader();
        const files = list(request, "files");
        const configs = list(request, "config").map((yaml, at) => parseSource(yaml, files[at] === undefined ? {} : { file: files[at] }));
        const ids = [...configs.map((config) => config.sourceId), ...list(request, "sourceID")];
        const enabled = text(request, "enabled");
        switch (text(request, "op")) {
          case "StartSource":
            return { result: true, msg: "", sources: await start(leader, configs, text(request, "workerName"), signal) };
          case "StopSource": {
            const sources: CommonWorkerResponse[] = [];
            for (const source of ids) sources.push(await stop(leader, source, signal));
            return { result: true, msg: "", sources };
          }
          case "ShowSource":
            return { result: true, msg: "", sources: show(leader, ids) };
          case "UpdateSource": {
            if (enabled === "") {
              const updated: CommonWorkerResponse[] = [];
              for (const config of configs) updated.push(await updateSource({ context, questions, leader, signal }, config));
              return { result: updated.every(({ result }) => result), msg: "", sources: updated };
            }
            const sources: CommonWorkerResponse[] = [];
            for (const source of list(request, "sourceID")) sources.push(...(await setEnabled(leader, source, enabled === "true", signal)));
            return { result: sources.every(({ result }) => result), msg: "", sources };
          }
          default:
            return { result: false, msg: notUpdatedText, sources: [] };
        }
      },
      { sources: [] },
    ),
  };
}
