import type { TableName } from "@skein/mysql";
import type { Catalog } from "../catalog/catalog.ts";
import type { Hold } from "../catalog/hold.ts";
import type { Schema } from "../catalog/schema.ts";
import type { Table } from "../catalog/table.ts";
import type { SessionContext } from "../context/context.ts";
import { databaseOf } from "../context/database-of.ts";
import { contextErrors } from "../context/errors.ts";
import { ddlErrors } from "../ddl/errors.ts";
import { engineErrors } from "../engine/errors.ts";
import type { Reader } from "../engine/storage.ts";

/** A table that schema changes wait for until it is disposed of. */
export interface HeldTable extends AsyncDisposable {
  readonly table: Table;
  readonly hold: Hold;
  readonly snapshot: Reader;
}

export async function holdTable(name: TableName, use: "read" | "write", context: SessionContext, catalog: Catalog): Promise<HeldTable> {
  const { world, engine, settings, signal } = context;
  const giveUpAtMs = world.clock.monotonicMs() + settings.schemaLockWaitMs;
  for (;;) {
    const table = baseTable(name, catalog.schema, context);
    const hold = catalog.hold();
    if (hold.use([table], use === "write")) {
      const transaction = engine.storage.begin();
      transaction.startStatement({ signal });
      return {
        table,
        hold,
        snapshot: transaction.snapshot(),
        [Symbol.asyncDispose]: () => transaction.rollback().finally(() => hold.release()),
      };
    }
    hold.release();
    if (world.clock.monotonicMs() > giveUpAtMs) throw engineErrors.lockWaitTimeout();
    await catalog.changed(signal);
  }
}

export function baseTable(name: TableName, schema: Schema, context: SessionContext): Table {
  const database = databaseOf(name, context);
  context.access.require("SELECT", database, name.name);
  const table = schema.table(database, name.name);
  if (table === undefined) throw contextErrors.noSuchTable(database, name.name);
  if (table.kind === "view") throw ddlErrors.wrongKind(`${database}.${name.name}`, "BASE TABLE");
  return table;
}
