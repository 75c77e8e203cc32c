/** `binlog-schema`: the structures that replication keeps in its checkpoint, shown and changed while the task is paused. */
import type { World } from "@skein/base";
import { definitionToStatement, openConnection, parseCreateTable, printStatement, quoteTable, type TableDefinition } from "@skein/mysql";
import type { SubtaskConfig } from "../config/subtask-config.ts";
import { endpointOf } from "../endpoint.ts";
import { dmErrors } from "../errors.ts";
import type { Router } from "../filter/core/router.ts";
import { createCheckpointStore } from "../target/checkpoint-store.ts";
import { bytesOf, textOf } from "../target/core/meta-tables.ts";
import type { Target } from "../target/target.ts";
import { excerpt } from "./core/excerpt.ts";
import { LogOrder } from "./core/log-order.ts";
import { oneLine } from "./core/one-line.ts";
import { keyOf } from "./core/table-key.ts";
import { parseTableInfo, placesOf } from "./structures.ts";

export interface SchemaCommand {
  readonly op: "GetSchema" | "SetSchema" | "RemoveSchema" | "ListSchema" | "ListTable" | "ListMigrateTargets";
  readonly database: string;
  readonly table: string;
  /** CREATE TABLE text of `SetSchema`. */
  readonly schema: string;
  readonly fromSource: boolean;
  readonly fromTarget: boolean;
}

export interface SchemaCommandContext {
  readonly world: World;
  readonly config: SubtaskConfig;
  /** Of the source. */
  readonly flavor: "mysql" | "mariadb";
  readonly target: Target;
  readonly router: Router;
}

/** Returns the text to display. */
export async function runSchemaCommand(context: SchemaCommandContext, command: SchemaCommand, signal: AbortSignal): Promise<string> {
  const { flavor, target, router } = context;
  const { database: schema, table } = command;
  const store = createCheckpointStore(target, flavor);
  const checkpoint = await store.load(signal);
  switch (command.op) {
    case "ListSchema":
      return JSON.stringify([...new Set(checkpoint.tables.map((entry) => entry.schema))].sort());
    case "ListTable":
      return JSON.stringify(
        checkpoint.tables
          .filter((entry) => entry.schema === schema)
          .map((entry) => entry.table)
          .sort(),
      );
    case "ListMigrateTargets":
      return JSON.stringify(
        checkpoint.tables.map((entry) => {
          const route = router.route(entry.schema, entry.table);
          return { source_schema: entry.schema, source_table: entry.table, target_schema: route.schema, target_table: route.table };
        }),
      );
    case "GetSchema": {
      const info = checkpoint.tables.find((entry) => entry.schema === schema && entry.table === table)?.tableInfo ?? null;
      const definition = info === null ? await fromTarget(context, schema, table, signal) : parseTableInfo(info);
      return oneLine(printStatement(withoutSchema(definition), { dialect: flavor }));
    }
    case "RemoveSchema":
      return "";
    case "SetSchema": {
      const definition = await wantedStructure(context, command, signal);
      const position = checkpoint.global?.position ?? { file: "", offset: 4, gtidSet: null };
      const place = placesOf(checkpoint, new LogOrder(context.config.enableGtid ? "gtid" : "file")).atLeast(keyOf(schema, table), position);
      const statement = store.tableStatement({ schema, table, ...place, tableInfo: JSON.stringify(definition) });
      // The subtask is paused: taking over here only shuts out one that was thought dead.
      await target.takeOver(signal);
      await store.save(null, [statement], signal);
      return "";
    }
  }
}

async function wantedStructure(context: SchemaCommandContext, command: SchemaCommand, signal: AbortSignal): Promise<TableDefinition> {
  const { database: schema, table } = command;
  if (command.fromSource) return await fromSource(context, schema, table, signal);
  if (command.fromTarget) return await fromTarget(context, schema, table, signal);
  try {
    return { ...parseCreateTable(command.schema, { flavor: context.flavor, schema }), name: table };
  } catch (error) {
    throw dmErrors.trackerCreate([excerpt(command.schema)], error);
  }
}

async function fromSource(
  { world, config, flavor }: SchemaCommandContext,
  schema: string,
  table: string,
  signal: AbortSignal,
): Promise<TableDefinition> {
  await using source = await openConnection(world, endpointOf(config.from), { mode: "text", signal });
  const { rows } = await source.query(`SHOW CREATE TABLE ${quoteTable(schema, table)}`, signal);
  return { ...parseCreateTable(rows[0]?.[1] ?? "", { flavor, schema }), name: table };
}

async function fromTarget({ target, router }: SchemaCommandContext, schema: string, table: string, signal: AbortSignal) {
  const route = router.route(schema, table);
  const { rows } = await target.query(`SHOW CREATE TABLE ${bytesOf(quoteTable(route.schema, route.table))}`, signal);
  const definition = parseCreateTable(textOf(rows[0]?.[1] ?? ""), { flavor: target.flavor, schema });
  return { ...definition, schema, name: table };
}

function withoutSchema(table: TableDefinition) {
  const statement = definitionToStatement(table);
  return { ...statement, table: { name: table.name } };
}
