/** `binlog-schema`: the structures that replication keeps in its checkpoint, shown and changed while the task is paused. */

import { timeLimit, type World } from "@skein/base";
import {
  definitionToStatement,
  openConnection,
  type Position,
  parseCreateTable,
  printStatement,
  quoteTable,
  type TableDefinition,
} from "@skein/mysql";
import type { SubtaskConfig } from "../../config/subtask-config.ts";
import { endpointOf } from "../../endpoint.ts";
import { dmErrors, isServerFault } from "../../errors.ts";
import type { Router } from "../../filter/core/router.ts";
import { createCheckpointStore } from "../../target/checkpoint-store.ts";
import { bytesOf, textOf } from "../../target/core/meta-tables.ts";
import { showCreateTable } from "../../target/show-create.ts";
import type { Target } from "../../target/target.ts";
import { excerpt } from "../core/excerpt.ts";
import { changesMeaning } from "../ddl/checks/replayed-alters.ts";
import { oneLine } from "../ddl/core/one-line.ts";
import { readLoggingServer } from "../ddl/server-defaults.ts";
import { LogOrder } from "../log/core/log-order.ts";
import { LogHistory } from "../log/log-history.ts";
import { keyOf } from "../rows/core/table-key.ts";
import { PendingAlters } from "./pending-alters.ts";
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
      return command.fromSource && checkpoint.global !== null ? await warningOfLaterAlter(context, command, position, signal) : "";
    }
  }
}

const readAheadMsMax = 15_000;

/** The source's present structure is right only for rows after such an ALTER. */
async function warningOfLaterAlter(
  { world, config }: SchemaCommandContext,
  { database, table }: SchemaCommand,
  checkpoint: Position,
  signal: AbortSignal,
): Promise<string> {
  const endpoint = endpointOf(config.from);
  const risk = `Rows before an ALTER of ${quoteTable(database, table)} that moves, drops or redefines columns would be misread`;
  using limit = timeLimit(world.clock, readAheadMsMax, [signal]);
  try {
    await using source = await openConnection(world, endpoint, { mode: "text", signal: limit.signal });
    const history = new LogHistory(world, endpoint, async () => source);
    const pending = new PendingAlters({ ...(await readLoggingServer(source, limit.signal)), history, position: () => checkpoint });
    const isAhead = (await pending.list(limit.signal)).some(
      (each) =>
        each.kind === "alterTable" && each.table.schema === database && each.table.name === table && each.changes.some(changesMeaning),
    );
    return isAhead
      ? `warning: ${risk}, and the task has yet to pass one. Unless it has stopped there, use --from-target before you resume`
      : "";
  } catch (error) {
    signal.throwIfAborted();
    if (!limit.isOver && !isServerFault(error)) throw error;
    return `warning: ${risk}, and the binlog could not be searched for one`;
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
  const { rows } = await showCreateTable(source, quoteTable(schema, table), signal);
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
