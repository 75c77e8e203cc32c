/** The state of a task's subtasks, in the OpenAPI's words. */
import { classOf } from "../findings.ts";
import type { QueryStatusListMessage, QueryStatusMessage, SubTaskStatusMessage } from "../wire/messages.ts";
import { type ApiContext, ask } from "./ask-master.ts";

export interface Subtask {
  readonly source: QueryStatusMessage;
  readonly status: SubTaskStatusMessage;
}

/** One for each source. That of a source whose worker does not tell has `InvalidStage`, or the task would look complete without it. */
export async function subtasks(context: ApiContext, name: string, sources: readonly string[], signal: AbortSignal): Promise<Subtask[]> {
  const answer = (await ask(context, "QueryStatus", { name, sources }, signal)) as unknown as QueryStatusListMessage;
  const unknown = { name, stage: "InvalidStage", unit: "InvalidUnit", unresolvedDDLLockID: "" } as const;
  return answer.sources.flatMap((source) => {
    const status = source.subTaskStatus.find((each) => each.name === name);
    // A source that was asked for by name need not be one of the task's.
    return status === undefined && source.result && sources.length > 0 ? [] : { source, status: status ?? unknown };
  });
}

function apiGroup({ target, DDLs = [], firstLocation = "", synced = [], unsynced = [] }: Readonly<Record<string, unknown>>): object {
  return { target, ddl_list: DDLs, first_location: firstLocation, synced, unsynced };
}

export function apiStatus({ source, status }: Subtask): object {
  const number = (fields: Readonly<Record<string, unknown>>, name: string) => Number(fields[name] ?? 0);
  const words = (fields: Readonly<Record<string, unknown>>, name: string) => (fields[name] as string | undefined) ?? "";
  const orNull = (value: unknown) => (Array.isArray(value) && value.length > 0 ? (value as readonly unknown[]) : null);
  const { dump, load, sync, warnings } = status;
  const errors = (status.result?.errors ?? []).map((each) => `${each.Message}${each.RawCause === "" ? "" : `: ${each.RawCause}`}`);
  if (!source.result) errors.push(source.msg);
  return {
    name: status.name,
    source_name: source.sourceStatus?.source ?? "",
    worker_name: source.sourceStatus?.worker ?? "",
    stage: status.stage,
    unit: status.unit,
    unresolved_ddl_lock_id: status.unresolvedDDLLockID ?? "",
    ...(errors.length === 0 ? {} : { error_msg: errors.join("; ") }),
    ...(warnings === undefined
      ? {}
      : {
          warning_count: warnings.total,
          warnings: warnings.first.map(({ ErrCode: code, Message: message, Workaround: workaround }) => ({
            code,
            class: classOf(code),
            message,
            workaround,
          })),
          blocking: warnings.blocking,
        }),
    ...(dump === undefined
      ? {}
      : {
          dump_status: {
            total_tables: number(dump, "totalTables"),
            completed_tables: number(dump, "completedTables"),
            finished_bytes: number(dump, "finishedBytes"),
            finished_rows: number(dump, "finishedRows"),
            estimate_total_rows: number(dump, "estimateTotalRows"),
          },
        }),
    ...(load === undefined
      ? {}
      : {
          load_status: {
            finished_bytes: number(load, "finishedBytes"),
            total_bytes: number(load, "totalBytes"),
            progress: words(load, "progress"),
            meta_binlog: words(load, "metaBinlog"),
            meta_binlog_gtid: words(load, "metaBinlogGTID"),
          },
        }),
    ...(sync === undefined
      ? {}
      : {
          sync_status: {
            total_events: number(sync, "totalEvents"),
            total_tps: number(sync, "totalTps"),
            recent_tps: number(sync, "recentTps"),
            master_binlog: words(sync, "masterBinlog"),
            master_binlog_gtid: words(sync, "masterBinlogGtid"),
            syncer_binlog: words(sync, "syncerBinlog"),
            syncer_binlog_gtid: words(sync, "syncerBinlogGtid"),
            blocking_ddls: orNull(sync["blockingDDLs"]),
            unresolved_groups: orNull(((sync["unresolvedGroups"] ?? []) as readonly Record<string, unknown>[]).map(apiGroup)),
            synced: sync["synced"] === true,
            binlog_type: words(sync, "binlogType"),
            seconds_behind_master: number(sync, "secondsBehindMaster"),
            ...(words(sync, "conflictMsg") === ""
              ? {}
              : { block_ddl_owner: words(sync, "blockDDLOwner"), conflict_msg: words(sync, "conflictMsg") }),
            io_total_bytes: number(sync, "ioTotalBytes"),
            dump_io_total_bytes: number(sync, "dumpIOTotalBytes"),
          },
        }),
  };
}
