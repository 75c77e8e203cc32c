/** Runs a rebuilt statement in the target, clause by clause if the target already has some of it. */

import { type DdlDialect, type DdlStatement, printStatement, type QueryEvent, splitStatement, statementTables } from "@skein/mysql";
import { bytesOf } from "../../../target/core/meta-tables.ts";
import { withFreeCheckNames } from "../../../target/free-check-names.ts";
import { withStoredKeyNames } from "../../../target/generated-names.ts";
import { excerpt } from "../../core/excerpt.ts";
import { rebuiltSession, type SessionDefaults } from "../core/ddl-session.ts";
import { reusesColumnName } from "../core/reused-names.ts";
import { withTargetFolders } from "../core/written-statement.ts";
import type { DdlHandlerOptions } from "../ddl-options.ts";
import { type DdlSteps, wasThereErrors } from "../ddl-steps.ts";
import { commentVersion } from "../server-defaults.ts";
import type { TimeZones } from "../time-zones.ts";
import { retryWithoutDemands } from "../unmet-demands.ts";
import { runInMariadb } from "./run-in-mariadb.ts";

export interface ExecuteOptions extends Pick<DdlHandlerOptions, "flavor" | "target" | "log" | "collationNames"> {
  readonly dialect: DdlDialect;
  readonly steps: DdlSteps;
  readonly zones: TimeZones;
  readonly defaults: (signal: AbortSignal) => Promise<SessionDefaults>;
}

const parallelDdlSince = 80_027;

const addsNumbers = (statement: DdlStatement): boolean =>
  statement.kind === "alterTable" &&
  statement.changes.some((change) => change.kind === "addColumn" && change.column.autoIncrement === true);

/** Returns the parts that the target refused as if it had them already. */
export async function executeRebuilt(
  options: ExecuteOptions,
  routed: DdlStatement,
  sql: string,
  event: QueryEvent,
  signal: AbortSignal,
): Promise<DdlStatement[]> {
  if (sql === "") return [];
  const { flavor, zones, defaults, steps, target, log, dialect } = options;
  const targetVersion = commentVersion(target.serverVersion);
  const timezone = await zones.of(event, signal);
  const assignments = rebuiltSession(event, { ...options, sql, targetVersion, timezone, defaults: await defaults(signal) });
  // MariaDB numbers rows in the order in which they are stored. MySQL does so only with one thread.
  if (flavor === "mariadb" && dialect === "mysql" && targetVersion >= parallelDdlSince && addsNumbers(routed))
    assignments.push("innodb_parallel_read_threads = 1", "innodb_ddl_threads = 1");
  const tables = statementTables(routed).map(({ schema, name }) => ({ schema: schema ?? event.schema, name }));
  // MySQL needs a default schema to report a function that generated columns cannot use (MD5).
  const schema = /^(?:createTable|alterTable|createIndex)$/.test(routed.kind) ? (tables[0]?.schema ?? "") : "";
  const exchanged = routed.kind === "alterTable" ? routed.changes.find((change) => change.kind === "exchangePartition")?.table : undefined;
  const placed = withTargetFolders(sql, target.flavor);
  const named = routed.kind === "createTable" ? await withStoredKeyNames(target, placed, routed.table.name, signal) : placed;
  const outcome = await steps.run(
    {
      tables,
      exchanged: reusesColumnName(routed) ? tables[0] : exchanged && { schema: exchanged.schema ?? event.schema, name: exchanged.name },
      isRepeatable: tables.length === 0 || routed.kind === "dropTables" || routed.kind === "truncateTable",
      execute: (hasRun) => {
        const running = { signal, schema, hasRun, expects: wasThereErrors };
        const run = (session: readonly string[]) =>
          retryWithoutDemands(named, { flavor: target.flavor }, (relaxed) =>
            withFreeCheckNames(relaxed, (text) => target.ddl(bytesOf(text), { ...running, assignments: session })),
          );
        return flavor === "mysql" && dialect === "mariadb" ? runInMariadb(target, routed, assignments, run, signal) : run(assignments);
      },
    },
    signal,
  );
  if (outcome !== "wasThere") return [];
  const parts = routed.kind === "alterTable" ? splitStatement(routed) : [routed];
  if (parts.length === 1) {
    if (routed.kind === "alterTable")
      log.warn("skipped an ALTER that the target already has, or that names something it lacks", { sql: excerpt(sql) });
    return [routed];
  }
  const skipped: DdlStatement[] = [];
  for (const part of parts)
    skipped.push(...(await executeRebuilt(options, part, printStatement(part, { dialect, collations: target.collations }), event, signal)));
  return skipped;
}
