/** `config`: configurations of tasks, sources, masters and workers, and their export; `encrypt`. */

import { parseToml, Secret, stringifyToml } from "@skein/base";
import { textOf } from "@skein/metastore";
import type { PasswordCipher } from "../../config/crypto.ts";
import { exportedFiles } from "../../config/exported-tasks.ts";
import { maskSecrets } from "../../config/secrets.ts";
import type { SourceConfig } from "../../config/source-config.ts";
import { sourceToYaml } from "../../config/source-yaml.ts";
import { sourceFromToml } from "../../config/stored.ts";
import { taskToYaml } from "../../config/task-yaml.ts";
import type { ApiTask } from "../../openapi/api-task.ts";
import { shownTask } from "../../openapi/task-conversion.ts";
import { prefixes } from "../../wire/keys.ts";
import { sourcesOfTask, taskNames } from "../core/scheduler.ts";
import { listMasters } from "../list-masters.ts";
import { answering, text } from "../request.ts";
import type { MasterService, ServiceContext } from "../service-context.ts";
import { subtasksOf } from "../stored-configs.ts";

export function configurationCommands(
  context: ServiceContext,
): Pick<MasterService, "GetCfg" | "GetSubTaskCfg" | "GetMasterCfg" | "ListTaskConfigs" | "ListSourceConfigs" | "Encrypt"> {
  const { store, workers, cipher } = context;
  const decrypt = (text: string) => cipher.decrypt(text);
  return {
    GetCfg: answering(
      async (request, signal) => {
        const leader = await context.leader();
        const name = text(request, "name");
        const type = text(request, "type");
        switch (type) {
          case "TaskType": {
            const sources = sourcesOfTask(leader.state, name);
            if (sources.length === 0) return { result: false, msg: "task not found", cfg: "" };
            return { result: true, msg: "", cfg: taskToYaml(subtasksOf(leader.state, name, sources, decrypt), { mask: true }) };
          }
          case "SourceType": {
            const toml = leader.state.sources.get(name);
            if (toml === undefined) return { result: false, msg: "source not found", cfg: "" };
            return { result: true, msg: "", cfg: sourceToYaml(sourceFromToml(toml), { mask: true }) };
          }
          case "WorkerType": {
            const worker = leader.state.workers.get(name);
            if (worker === undefined) return { result: false, msg: "worker not found", cfg: "" };
            const answer = await workers.call(worker.addr, "GetWorkerCfg", {}, signal);
            return { result: true, msg: "", cfg: text(answer, "cfg") };
          }
          case "MasterType": {
            if (name === context.name) return { result: true, msg: "", cfg: context.configToml };
            const other = (await listMasters(context)).find((each) => each.name === name);
            const url = other?.clientURLs[0];
            if (url === undefined) return { result: false, msg: "master not found", cfg: "" };
            return { result: true, msg: "", cfg: await context.masterConfigAt(url, signal) };
          }
          case "TaskTemplateType": {
            const item = await store.get(`${prefixes.taskTemplate}${Buffer.from(name, "utf8").toString("hex")}`);
            if (item === null) return { result: false, msg: "task not found", cfg: "" };
            return { result: true, msg: "", cfg: JSON.stringify(shownTask(JSON.parse(textOf(item)) as ApiTask)) };
          }
          default:
            return { result: false, msg: `invalid config op '${type === "" ? "InvalidType" : type}'`, cfg: "" };
        }
      },
      { cfg: "" },
    ),

    GetSubTaskCfg: answering(
      async (request) => {
        const leader = await context.leader();
        const name = text(request, "name");
        const sources = sourcesOfTask(leader.state, name);
        if (sources.length === 0) return { result: false, msg: "task not found", cfgs: [] };
        const cfgs = sources.map((source) => maskToml(leader.state.subtasks.get(source)?.get(name) ?? ""));
        return { result: true, msg: "", cfgs };
      },
      { cfgs: [] },
    ),

    GetMasterCfg: async () => ({ cfg: context.configToml }),

    ListTaskConfigs: answering(
      async () => {
        const { state } = await context.leader();
        const taskConfigs = Object.fromEntries(
          taskNames(state).flatMap((task) => {
            const isHalted = (source: string) => ["Paused", "Stopped"].includes(state.stages.get(source)?.get(task) ?? "");
            const subtasks = subtasksOf(state, task, sourcesOfTask(state, task), decrypt);
            return exportedFiles(subtasks, isHalted, exported(cipher, context.secretKey));
          }),
        );
        return { result: true, msg: "", taskConfigs };
      },
      { taskConfigs: {} },
    ),

    ListSourceConfigs: answering(
      async () => {
        const { state } = await context.leader();
        const sourceConfigs = Object.fromEntries(
          [...state.sources]
            .toSorted(([a], [b]) => (a < b ? -1 : 1))
            .map(([id, toml]) => {
              const source = sourceFromToml(toml);
              return [id, sourceToYaml(clearPassword(source, decrypt), exported(cipher, context.secretKey))];
            }),
        );
        return { result: true, msg: "", sourceConfigs };
      },
      { sourceConfigs: {} },
    ),

    Encrypt: async (request) => {
      try {
        return { result: true, msg: "", ciphertext: cipher.encrypt(text(request, "plaintext")) };
      } catch (error) {
        return { result: false, msg: error instanceof Error ? error.message : String(error), ciphertext: "" };
      }
    },
  };
}

function maskToml(toml: string): string {
  return stringifyToml(maskSecrets(parseToml(toml, "stored subtask")));
}

function clearPassword(source: SourceConfig, decrypt: (text: string) => string): SourceConfig {
  return { ...source, from: { ...source.from, password: new Secret(decrypt(source.from.password.reveal())) } };
}

/** Exported files hold encrypted passwords when there is a key, else plain ones. */
function exported(cipher: PasswordCipher, key: Uint8Array | null): { readonly encrypt?: (plain: string) => string } {
  return key === null ? {} : { encrypt: (plain) => cipher.encrypt(plain) };
}
