/** Rewrites a routed statement so that it does in the target what it did in the source. */
import type { AlterTable, DdlDialect, DdlStatement, TableDefinition } from "@skein/mysql";
import { withExtractedKeys } from "../../../extracted/core/keys.ts";
import { alterWithReferences } from "../../../extracted/core/references.ts";
import { readExtractedReferences } from "../../../extracted/parents.ts";
import { alterForMariadb, withFreeKeyNames } from "../core/alter-for-mariadb.ts";
import { alterForMysql, alterForTidb } from "../core/alter-for-mysql.ts";
import { type AlteredTable, asAlter, explicitAlter } from "../core/explicit-alter.ts";
import { withQuotedMembers } from "../core/unportable-defaults.ts";
import type { DdlHandlerOptions } from "../ddl-options.ts";
import { commentVersion } from "../server-defaults.ts";

type Options = DdlHandlerOptions & { readonly dialect: DdlDialect };

/** Call after the tracker has applied it. `takenNames` are those of constraints in tables that were copied later. */
export function adaptRebuilt(
  options: Options,
  routed: DdlStatement,
  before: TableDefinition | undefined,
  takenNames: readonly string[],
  signal: AbortSignal,
): Promise<DdlStatement> {
  const free = withoutKeyNames(routed, takenNames);
  return spelledOut(options, options.dialect === options.flavor ? free : withoutHints(free), before, signal);
}

async function spelledOut(
  options: Options,
  routed: DdlStatement,
  before: TableDefinition | undefined,
  signal: AbortSignal,
): Promise<DdlStatement> {
  const { router, tables, tracker } = options;
  if (before === undefined || (routed.kind !== "alterTable" && routed.kind !== "createIndex")) return routed;
  const to = router.route(before.schema, before.name);
  const target = await tables.targetDefinition(to.schema, to.table, signal);
  if (target === null) return routed;
  const table = { before, after: tracker.table(before.schema, before.name) ?? before, target };
  const alter = inDialect(options, explicitAlter(routed.kind === "alterTable" ? routed : asAlter(routed), table), table);
  return alterWithReferences(withExtractedKeys(alter, target, to), await readExtractedReferences(options, table.after, signal));
}

function inDialect({ flavor, sourceVersion, dialect, target }: Options, alter: AlterTable, table: AlteredTable): AlterTable {
  const explicit = dialect === "mariadb" ? withFreeKeyNames(alter, table.target) : alter;
  if (flavor === dialect && sourceVersion === commentVersion(target.serverVersion)) return explicit;
  const quoted = withQuotedMembers(explicit, table.after);
  if (dialect === "tidb") return flavor === "mariadb" ? alterForTidb(quoted, table) : quoted;
  if (flavor === dialect) return quoted;
  return (dialect === "mysql" ? alterForMysql : alterForMariadb)(quoted, table);
}

/** A table that was copied later has the name already. So this table or its key is about to go, and any other name will do. */
function withoutKeyNames(statement: DdlStatement, taken: readonly string[]): DdlStatement {
  if (statement.kind !== "alterTable") return statement;
  const changes = statement.changes.map((change) => {
    if (change.kind !== "addForeignKey") return change;
    const { name, indexName, ...foreignKey } = change.foreignKey;
    return taken.includes((name ?? indexName ?? "").toLowerCase()) ? { ...change, foreignKey } : change;
  });
  return { ...statement, changes };
}

/** Each family has its own rules for what it can change instantly or without locks, and refuses a hint that it cannot follow. */
function withoutHints(statement: DdlStatement): DdlStatement {
  if (statement.kind !== "alterTable" && statement.kind !== "createIndex" && statement.kind !== "dropIndex") return statement;
  const { algorithm: _algorithm, lock: _lock, ...rest } = statement;
  return rest;
}
