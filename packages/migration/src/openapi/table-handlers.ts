/** The tables of a task: where they go, and the structures that a paused subtask tracks. */
import { quoteText } from "@skein/mysql";
import type { Message } from "@skein/rpc";
import { dmErrors } from "../errors.ts";
import { selectionOf } from "../filter/core/table-selection.ts";
import type { CommonWorkerResponse } from "../wire/messages.ts";
import { type ApiContext, type ApiHandler, type ApiRequest, list, param, textField } from "./ask-master.ts";
import { askSource, knownSource } from "./source-handlers.ts";
import { knownTask, subtaskConfigs } from "./stored-tasks.ts";

export const tableHandlers: Readonly<Record<string, ApiHandler>> = {
  getMigrateTargets: migrateTargets,
  getTaskSchemas: async (request, context) => JSON.parse(await schemaAnswer(request, context, "ListSchema")) as unknown,
  getTaskTables: async (request, context) => JSON.parse(await schemaAnswer(request, context, "ListTable")) as unknown,
  getTaskTable: async (request, context) => ({
    schema_name: param(request, "schema-name"),
    table_name: param(request, "table-name"),
    schema_create_sql: await schemaAnswer(request, context, "GetSchema"),
  }),
  setTaskTable: async (request, context) => {
    const { body } = request;
    await schemaAnswer(request, context, "SetSchema", {
      schema: textField(body, "sql_content"),
      fromSource: body["schema_source"] === "upstream",
      fromTarget: body["schema_source"] === "downstream",
      flush: body["flush"] !== false,
      sync: body["sync"] !== false,
    });
  },
  deleteTaskTable: async (request, context) => void (await schemaAnswer(request, context, "RemoveSchema")),
};

async function migrateTargets(request: ApiRequest, context: ApiContext): Promise<object> {
  const [taskName, sourceName] = [param(request, "task-name"), param(request, "source-name")];
  const yaml = await knownTask(context, taskName, request.signal);
  await knownSource(context, sourceName, request.signal);
  const subtask = (await subtaskConfigs(context, yaml, request.signal)).find((each) => each.sourceId === sourceName);
  if (subtask === undefined) throw dmErrors.openapiTaskSource([sourceName]);
  const { filter, router } = selectionOf(subtask);
  const like = (name: string, column: string) => {
    const pattern = request.query[name];
    return typeof pattern === "string" && pattern !== "" ? ` AND ${column} LIKE ${quoteText(likePattern(pattern))}` : "";
  };
  const sql = `SELECT table_schema, table_name FROM information_schema.tables WHERE table_type IN ('BASE TABLE', 'SYSTEM VERSIONED')${like("schema_pattern", "table_schema")}${like("table_pattern", "table_name")} ORDER BY 1, 2`;
  const tables = await askSource(context, sourceName, sql, request.signal);
  return list(
    tables
      .filter(([schema = "", table = ""]) => filter.tableAllowed(schema, table))
      .map(([schema = "", table = ""]) => {
        const target = router.route(schema, table);
        return { source_schema: schema, source_table: table, target_schema: target.schema, target_table: target.table };
      }),
  );
}

/** Converts the OpenAPI's `*` and `?` wildcards to SQL's. */
function likePattern(pattern: string): string {
  return pattern
    .replace(/[\\%_]/g, "\\$&")
    .replaceAll("*", "%")
    .replaceAll("?", "_");
}

async function schemaAnswer(request: ApiRequest, context: ApiContext, op: string, extra: Message = {}): Promise<string> {
  const answer = (await context.service.OperateSchema(
    {
      op,
      task: param(request, "task-name"),
      sources: [param(request, "source-name")],
      database: request.params["schema-name"] ?? "",
      table: request.params["table-name"] ?? "",
      ...extra,
    },
    request.signal,
  )) as unknown as { readonly result: boolean; readonly msg: string; readonly sources: readonly CommonWorkerResponse[] };
  const [first] = answer.sources;
  if (!answer.result) throw dmErrors.openapiCommon([answer.msg]);
  if (first?.result !== true) throw dmErrors.openapiCommon([first?.msg ?? "no source answered"]);
  return first.msg;
}
