/**
 * How replication treats each logged statement. Only those listed here are skipped, each with a reason. Any other unsupported statement
 * stops the task (36067).
 */
import type { StatementOutline } from "@skein/mysql";

export type Treatment =
  /** It changes tables, schemas or sequences, and does the same in the target. */
  | { readonly kind: "follow" }
  | { readonly kind: "ignore"; readonly why: string }
  /** Rows as text: what it did cannot be repeated exactly (36014). */
  | { readonly kind: "refuse" }
  | { readonly kind: "unknown" };

const followed = new Set([
  "create table",
  "create table like",
  "alter table",
  "drop table",
  "rename table",
  "truncate table",
  "create index",
  "drop index",
  "create database",
  "alter database",
  "drop database",
  "create sequence",
  "alter sequence",
  "drop sequence",
]);

const session = "it affects only its own session";
const accounts = "accounts and privileges are managed separately in the target";
const programs = "triggers and routines have done their work in the source: their changes come as rows";
const noChange = "it changes no structure and no row";
const server = "it affects only the source server";

/** Keyed by statement type or first word. */
const ignored: Readonly<Record<string, string>> = {
  view: "views are not migrated: create them in the target when the application moves",
  trigger: programs,
  procedure: programs,
  function: programs,
  package: programs,
  library: programs,
  event: "a scheduled event would run twice: its changes come as rows",
  user: accounts,
  role: accounts,
  grant: accounts,
  revoke: accounts,
  "set password": accounts,
  "set default": accounts,
  set: session,
  use: session,
  call: "what a procedure did is logged as statements and rows of its own",
  prepare: session,
  execute: session,
  deallocate: session,
  lock: session,
  unlock: session,
  analyze: noChange,
  optimize: noChange,
  repair: noChange,
  check: noChange,
  checksum: noChange,
  cache: noChange,
  flush: noChange,
  reset: server,
  purge: server,
  backup: server,
  install: server,
  uninstall: server,
  server,
  tablespace: server,
  logfile: server,
  instance: server,
  resource: server,
  catalog: server,
  reference: server,
  change: server,
  start: server,
  stop: server,
};

/** SELECT and DO are logged only for stored functions that change rows. */
const rowStatements = new Set(["insert", "update", "delete", "replace", "load", "with", "select", "do"]);

export function treatmentOf({ what, isTemporary, names }: StatementOutline): Treatment {
  if (isTemporary) return { kind: "ignore", why: "temporary tables are private to their session" };
  // Without a name it was misread, and the filter would judge it by the session's schema.
  if (followed.has(what)) return { kind: names.length > 0 || what === "alter database" ? "follow" : "unknown" };
  if (rowStatements.has(what)) return { kind: "refuse" };
  const why = ignored[what] ?? ignored[what.replace(/^(?:create|alter|drop|rename) /, "")];
  return why === undefined ? { kind: "unknown" } : { kind: "ignore", why };
}
