/** LOCK TABLES takes all its locks in one step, so two such statements cannot deadlock. */
import { type Ast, parseSqlQuery, quoteIdentifier, type TableName } from "@skein/mysql";
import { Bell } from "../catalog/bell.ts";
import { catalogTopic, reportTopic } from "../catalog/catalog.ts";
import { catalogErrors } from "../catalog/errors.ts";
import type { TableUses } from "../catalog/hold.ts";
import { evictExpired, type LeaseRecord } from "../catalog/leases.ts";
import { recordTables } from "../catalog/schema.ts";
import type { Table } from "../catalog/table.ts";
import { type TableLock, tableUses } from "../catalog/table-locks.ts";
import type { PlanningContext, SessionContext } from "../context/context.ts";
import { databaseOf } from "../context/database-of.ts";
import { contextErrors } from "../context/errors.ts";
import { prepareQuery } from "../plan/prepare-query.ts";
import { sessionErrors } from "./errors.ts";
import type { SessionState } from "./session-state.ts";
import { endTransaction, unlockTables } from "./transaction-control.ts";

type LockTables = Extract<Ast.Statement, { kind: "lockTables" }>;

const pollMs = 250;

export async function lockTables(state: SessionState, statement: LockTables, context: SessionContext): Promise<void> {
  const tables = tablesToLock(statement, context);
  await endTransaction(state, "commit");
  await unlockTables(state);
  const { catalog } = state.service;
  const { world, settings, signal } = context;
  const isLate = () => world.clock.monotonicMs() - state.sinceMs > settings.schemaLockWaitMs;
  try {
    for (;;) {
      const lock = await catalog.tableLocks.tryLock(state.peer.id, tables, catalog.lease, state.peer.disconnect, signal);
      if (state.hasLockedTables) return await awaitServers(lock, context, isLate);
      if (isLate()) throw catalogErrors.tableLockTimeout(lock.session);
      await catalog.changed(signal);
    }
  } catch (error) {
    catalog.tableLocks.release(state.peer.id);
    throw error;
  }
}

function tablesToLock({ locks }: LockTables, context: PlanningContext): TableUses {
  const named = locks.map(({ table, mode }) => ({ mode, tables: baseTables(table, context) }));
  const used = new Set(named.flatMap(({ tables }) => tables));
  // A write to such a parent could cascade into a locked table.
  for (const { foreignKeys } of used)
    for (const { parentDatabase, parentTable, onDelete, onUpdate } of foreignKeys) {
      const parent = context.schema.table(parentDatabase, parentTable);
      if (parent?.kind === "table" && (onDelete !== "restrict" || onUpdate !== "restrict")) used.add(parent);
    }
  const written = named.flatMap(({ mode, tables }) => (mode === "write" ? tables : []));
  return tableUses(used, written);
}

function baseTables(name: TableName, context: PlanningContext): readonly Table[] {
  const database = databaseOf(name, context);
  context.access.require("LOCK TABLES", database);
  const found = context.schema.table(database, name.name);
  if (found === undefined) throw contextErrors.noSuchTable(database, name.name);
  if (found.kind === "table") return [found];
  const { schema, tables } = recordTables(context.schema);
  prepareQuery(parseSqlQuery(`SELECT 1 FROM ${quoteIdentifier(database)}.${quoteIdentifier(name.name)}`), { ...context, schema });
  return tables;
}

async function awaitServers(lock: TableLock, { world, engine, signal }: SessionContext, isLate: () => boolean): Promise<void> {
  const reports = new Bell(world.clock);
  using _ = engine.cluster.subscribe(reportTopic, async () => reports.ring());
  await engine.cluster.notify(catalogTopic);
  const isInTheWay = ({ honoredLocks }: LeaseRecord) => honoredLocks?.includes(lock.id) === false;
  for (;;) {
    const { rings } = reports;
    const busy = (await evictExpired(engine, isInTheWay)).find(isInTheWay);
    if (busy === undefined) return;
    if (isLate()) throw sessionErrors.tablesInUse(busy.server);
    await reports.wait(rings, pollMs, signal);
  }
}
