/** Detects renames of temporary tables that shadow a real table in the source. */
import { type QueryEvent, quoteText, type StatementOutline } from "@skein/mysql";
import { keyOf } from "../rows/core/table-key.ts";
import { outlineEvent } from "./core/logged-statement.ts";
import {
  certainlyTemporary,
  keyOfPlace,
  localSeconds,
  type Present,
  type Rename,
  RenameEvidence,
  type RenameKind,
  renamesOf,
} from "./core/rename-evidence.ts";
import type { DdlHandlerOptions } from "./ddl-options.ts";

type Options = Pick<DdlHandlerOptions, "flavor" | "source" | "sourceVersion" | "lowerCaseTableNames" | "history">;

/** The renames that concern real tables; null if all do. */
export async function realRenames(
  options: Options,
  outline: StatementOutline,
  event: QueryEvent,
  signal: AbortSignal,
): Promise<readonly Rename[] | null> {
  if (options.flavor !== "mariadb" || outline.what !== "rename table") return null;
  const renames = renamesOf(outline, event.schema);
  // Queried before reading the binlog, so that any later change appears there.
  const present = await atSource(options, renames, signal);
  const temporary = certainlyTemporary(renames, present, localSeconds(event));
  const real: Rename[] = [];
  for (const rename of renames) {
    const isTaken = renames.some(({ to }) => keyOfPlace(to) === keyOfPlace(rename.from));
    if (temporary.has(rename)) continue;
    if (isTaken || (await kindOf(options, rename, renames, present, event, signal)) === "real") real.push(rename);
  }
  return real.length === renames.length ? null : real;
}

async function kindOf(
  options: Options,
  rename: Rename,
  renames: readonly Rename[],
  present: Present,
  event: QueryEvent,
  signal: AbortSignal,
): Promise<RenameKind> {
  const isThere = { from: present.has(keyOfPlace(rename.from)), to: present.has(keyOfPlace(rename.to)) };
  if (!isThere.from && isThere.to) return "real";
  const evidence = new RenameEvidence(rename, renames);
  for await (const later of options.history.since(event.end, signal)) {
    let kind: RenameKind | null = null;
    if (later.kind === "rows") kind = evidence.ofRows(later.table);
    else if (later.kind === "query" && later.role === "statement") {
      const outline = outlineEvent(later, options);
      kind = evidence.ofNewView(later.sql, later.schema) ?? (outline && evidence.ofStatement(outline, later.schema));
    }
    if (kind !== null) return kind;
  }
  return evidence.atEnd(isThere);
}

async function atSource({ source }: Options, renames: readonly Rename[], signal: AbortSignal): Promise<Present> {
  const places = renames.flatMap(({ from, to }) => [from, to]);
  // InnoDB reports when a DDL last touched the table's files; the times of other engines outlive a rename.
  const selects = places.map(
    ({ schema, name }) =>
      "SELECT TABLE_SCHEMA, TABLE_NAME, IF(ENGINE = 'InnoDB', UNIX_TIMESTAMP(CREATE_TIME), NULL) FROM information_schema.TABLES " +
      `WHERE TABLE_TYPE <> 'VIEW' AND TABLE_SCHEMA = ${quoteText(schema)} AND TABLE_NAME = ${quoteText(name)}`,
  );
  // With OR, the server would list all its tables.
  const { rows } = await (await source()).query(selects.join(" UNION ALL "), signal);
  return new Map(rows.map(([schema, name, seconds]) => [keyOf(schema ?? "", name ?? ""), seconds == null ? null : Number(seconds)]));
}
