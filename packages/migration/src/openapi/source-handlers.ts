/** Sources. */

import { openConnection, quoteText } from "@skein/mysql";
import { dbConfigOf } from "../config/source-config.ts";
import { parseSource } from "../config/source-yaml.ts";
import { endpointOf } from "../endpoint.ts";
import { dmErrors } from "../errors.ts";
import type { QueryStatusListMessage, RelayStatusMessage } from "../wire/messages.ts";
import { ApiError } from "./api-error.ts";
import { type ApiContext, type ApiHandler, ask, list, param, textField } from "./ask-master.ts";
import { withoutSecrets } from "./security-conversion.ts";
import { type ApiSource, sourceFromYaml, sourceYaml } from "./source-conversion.ts";

export const sourceHandlers: Readonly<Record<string, ApiHandler>> = {
  createSource: async ({ body, signal }, context) => {
    const source = body["source"] as ApiSource | undefined;
    if (source === undefined) throw dmErrors.openapiCommon(["the request has no `source`"]);
    const config = [sourceYaml(source)];
    await ask(context, "OperateSource", { op: "StartSource", config, workerName: textField(body, "worker_name") }, signal);
    return { security: null, ...source };
  },
  getSources: async ({ query, signal }, context) => {
    const all = [...(await sourceYamls(context, signal)).values()].map(sourceFromYaml);
    const wanted = query["enable_relay"];
    const chosen = wanted === undefined ? all : all.filter((each) => each.relay_config?.["enable_relay"] === wanted);
    return list(await Promise.all(chosen.map((each) => shownSource(context, each, query["with_status"] === true, signal))));
  },
  getSource: async (request, context) => {
    const yaml = (await sourceYamls(context, request.signal)).get(param(request, "source-name"));
    if (yaml === undefined) throw new ApiError("missing", "no such source");
    return shownSource(context, sourceFromYaml(yaml), request.query["with_status"] === true, request.signal);
  },
  updateSource: async (request, context) => {
    const name = param(request, "source-name");
    const before = await knownSource(context, name, request.signal);
    const source = request.body["source"] as ApiSource;
    if (source.source_name !== name)
      throw dmErrors.openapiCommon([`the source's name is ${name} and cannot be changed to ${source.source_name}`]);
    const changed = sourceYaml(source, before);
    // Refused while the source has tasks (46010). If the update fails, the old source is restored.
    await ask(context, "OperateSource", { op: "StopSource", sourceID: [name] }, request.signal);
    try {
      await ask(context, "OperateSource", { op: "StartSource", config: [changed] }, request.signal);
    } catch (error) {
      await ask(context, "OperateSource", { op: "StartSource", config: [before] }, request.signal);
      throw error;
    }
    return { password: null, ...source, security: withoutSecrets(sourceFromYaml(changed)).security };
  },
  deleteSource: async (request, context) => {
    const name = param(request, "source-name");
    await knownSource(context, name, request.signal);
    if (request.query["force"] === true) {
      const { tasks } = await sourceStatus(context, name, request.signal);
      for (const task of tasks) await ask(context, "OperateTask", { op: "Delete", name: task, sources: [name] }, request.signal);
    }
    await ask(context, "OperateSource", { op: "StopSource", sourceID: [name] }, request.signal);
  },
  getSourceStatus: async (request, context) => {
    const name = param(request, "source-name");
    await knownSource(context, name, request.signal);
    return list([(await sourceStatus(context, name, request.signal)).status]);
  },
  enableSource: async (request, context) => {
    await setEnabled(context, param(request, "source-name"), true, request.signal);
  },
  disableSource: async (request, context) => {
    await setEnabled(context, param(request, "source-name"), false, request.signal);
  },
  transferSource: async (request, context) => {
    const source = param(request, "source-name");
    await ask(context, "TransferSource", { source, worker: textField(request.body, "worker_name") }, request.signal);
  },
  enableRelay: async (request, context) => {
    const source = param(request, "source-name");
    await knownSource(context, source, request.signal);
    const worker = request.body["worker_name_list"] ?? [];
    const [binlogName, binlogGtid, relayDir] = ["relay_binlog_name", "relay_binlog_gtid", "relay_dir"].map((name) =>
      textField(request.body, name),
    );
    await ask(context, "OperateRelay", { op: "StartRelayV2", source, worker, binlogName, binlogGtid, relayDir }, request.signal);
  },
  disableRelay: async (request, context) => {
    const source = param(request, "source-name");
    await knownSource(context, source, request.signal);
    const worker = request.body["worker_name_list"] ?? [];
    await ask(context, "OperateRelay", { op: "StopRelayV2", source, worker }, request.signal);
  },
  purgeRelay: async (request, context) => {
    const source = param(request, "source-name");
    await knownSource(context, source, request.signal);
    const filename = textField(request.body, "relay_binlog_name");
    await ask(context, "PurgeWorkerRelay", { sources: [source], filename, subDir: textField(request.body, "relay_dir") }, request.signal);
  },
  getSourceSchemas: async (request, context) =>
    (
      await askSource(
        context,
        param(request, "source-name"),
        "SELECT schema_name FROM information_schema.schemata ORDER BY 1",
        request.signal,
      )
    ).map(([name]) => name),
  getSourceTables: async (request, context) => {
    const schema = param(request, "schema-name");
    const where = `WHERE table_schema = ${quoteText(schema)}`;
    const sql = `SELECT table_name FROM information_schema.tables ${where} AND table_type IN ('BASE TABLE', 'SYSTEM VERSIONED') ORDER BY 1`;
    const exists = await askSource(
      context,
      param(request, "source-name"),
      `SELECT 1 FROM information_schema.schemata WHERE schema_name = ${quoteText(schema)}`,
      request.signal,
    );
    if (exists.length === 0) throw new ApiError("coded", `Error 1049 (42000): Unknown database '${schema}'`);
    return (await askSource(context, param(request, "source-name"), sql, request.signal)).map(([name]) => name);
  },
};

export async function sourceYamls(context: ApiContext, signal: AbortSignal): Promise<Map<string, string>> {
  const answer = await ask(context, "ListSourceConfigs", {}, signal);
  return new Map(Object.entries(answer["sourceConfigs"] as Readonly<Record<string, string>>).sort(([a], [b]) => (a < b ? -1 : 1)));
}

async function sourceStatus(context: ApiContext, source: string, signal: AbortSignal): Promise<{ status: object; tasks: string[] }> {
  const answer = (await ask(context, "QueryStatus", { sources: [source] }, signal)) as unknown as QueryStatusListMessage;
  const [first] = answer.sources;
  return {
    status: {
      source_name: source,
      worker_name: first?.sourceStatus?.worker ?? "",
      ...shownRelay(first?.sourceStatus?.relayStatus ?? null),
      ...(first?.result === false ? { error_msg: first.msg } : {}),
    },
    tasks: (first?.subTaskStatus ?? []).map((each) => each.name).sort(),
  };
}

function shownRelay(relay: RelayStatusMessage | null): object {
  if (relay === null) return {};
  return {
    relay_status: {
      master_binlog: relay.masterBinlog,
      master_binlog_gtid: relay.masterBinlogGtid,
      relay_dir: relay.relaySubDir,
      relay_binlog_gtid: relay.relayBinlogGtid,
      relay_catch_up_master: relay.relayCatchUpMaster,
      stage: relay.stage,
    },
  };
}

async function shownSource(context: ApiContext, source: ApiSource, isStatusAsked: boolean, signal: AbortSignal): Promise<object> {
  const shown = withoutSecrets(source);
  if (!isStatusAsked) return shown;
  const { status, tasks } = await sourceStatus(context, source.source_name, signal);
  return { ...shown, status_list: [status], ...(tasks.length === 0 ? {} : { task_name_list: tasks }) };
}

/** Throws 46008. */
export async function knownSource(context: ApiContext, name: string, signal: AbortSignal): Promise<string> {
  const yaml = (await sourceYamls(context, signal)).get(name);
  if (yaml === undefined) throw dmErrors.sourceMissing([name]);
  return yaml;
}

export async function disabledSources(context: ApiContext, names: readonly string[], signal: AbortSignal): Promise<string[]> {
  const all = await sourceYamls(context, signal);
  return names.filter((name) => {
    const yaml = all.get(name);
    return yaml !== undefined && !parseSource(yaml).enable;
  });
}

async function setEnabled(context: ApiContext, name: string, isEnabled: boolean, signal: AbortSignal): Promise<void> {
  await knownSource(context, name, signal);
  await ask(context, "OperateSource", { op: "UpdateSource", sourceID: [name], enabled: String(isEnabled) }, signal);
}

export async function askSource(context: ApiContext, name: string, sql: string, signal: AbortSignal): Promise<string[][]> {
  const source = parseSource(await knownSource(context, name, signal));
  const endpoint = endpointOf(dbConfigOf(source.from, context.decrypt));
  await using connection = await openConnection(context.world, endpoint, { mode: "text", signal });
  const { rows } = await connection.query(sql, signal);
  return rows.map((row) => row.map((value) => value ?? ""));
}
