/**
 * MariaDB logs renames of temporary tables like any other. Later uses of the two names show which it was: a real table appears under its
 * new name, whereas renaming a temporary one leaves the real table in place.
 */
import { type QueryEvent, type StatementOutline, schemaOfName } from "@skein/mysql";
import type { Router } from "../../../filter/core/router.ts";
import { tableName } from "../../../shard/core/group.ts";
import { keyOf } from "../../rows/core/table-key.ts";
import type { PlaceName } from "./written-statement.ts";

export interface Rename {
  readonly from: PlaceName;
  readonly to: PlaceName;
}

export type RenameKind = "real" | "temporary";

/** In their order. */
export function renamesOf(outline: StatementOutline, defaultSchema: string): readonly Rename[] {
  const renames: Rename[] = [];
  let from: PlaceName | null = null;
  for (const each of outline.names) {
    const place = { schema: schemaOfName(each, outline, defaultSchema), name: each.name };
    if (each.role === "subject") from = place;
    else if (each.role === "newName" && from !== null) renames.push({ from, to: place });
  }
  return renames;
}

/** Whether a route leads both names to one table, which the target then does not rename. */
export function keepsTarget(
  { router, foldName }: { readonly router: Pick<Router, "route">; readonly foldName: (name: string) => string },
  { from, to }: Rename,
): boolean {
  const targetOf = ({ schema, name }: PlaceName) => foldName(tableName(router.route(schema, name)));
  return targetOf(from) === targetOf(to);
}

/** Both directions of a statement that moves rows between a partition and a table. */
export function exchangesOf(outline: StatementOutline, defaultSchema: string): readonly Rename[] {
  const [subject, exchanged] = ["subject", "exchanged"].map((role) => {
    const found = outline.names.find((each) => each.role === role);
    return found && { schema: schemaOfName(found, outline, defaultSchema), name: found.name };
  });
  if (subject === undefined || exchanged === undefined) return [];
  return [
    { from: subject, to: exchanged },
    { from: exchanged, to: subject },
  ];
}

/** The source's current tables by `keyOf`, with the second in which each got its name; null if unknown. */
export type Present = ReadonlyMap<string, number | null>;

/** The times of files come from a clock that may be some milliseconds behind the server's. */
const clockSeconds = 1;

/**
 * When the statement ran, or earlier, by the clock of the server that logged it. A replica logs its primary's time; if that is ahead, the duration
 * is negative.
 */
export function localSeconds({ timestamp, executionSeconds }: Pick<QueryEvent, "timestamp" | "executionSeconds">): number {
  return timestamp + Math.min(0, executionSeconds | 0);
}

/**
 * The renames that did not affect real tables: a table that has had its name since before the statement was not renamed by it, and neither
 * was one whose name the statement finds again.
 */
export function certainlyTemporary(renames: readonly Rename[], present: Present, statementSeconds: number): ReadonlySet<Rename> {
  const temporary = new Set<Rename>();
  const names = new Set<string>(); // intermediate names of temporary tables
  for (const [at, rename] of renames.entries()) {
    const seconds = present.get(keyOfPlace(rename.from)) ?? null;
    const isOlder = seconds !== null && seconds < statementSeconds - clockSeconds;
    if (!names.delete(keyOfPlace(rename.from)) && !isOlder && !isFoundAgain(rename.from, renames.slice(at + 1))) continue;
    temporary.add(rename);
    names.add(keyOfPlace(rename.to));
  }
  return temporary;
}

function isFoundAgain(place: PlaceName, later: readonly Rename[]): boolean {
  const is = (other: PlaceName) => keyOfPlace(other) === keyOfPlace(place);
  const next = later.find(({ from, to }) => is(from) || is(to));
  return next !== undefined && is(next.from);
}

const newView = /^CREATE (?:OR REPLACE )?ALGORITHM=.*? SQL SECURITY \w+ VIEW (?:`((?:[^`]|``)+)`\.)?`((?:[^`]|``)+)`/;

/** Examines later uses of both names. The first conclusive one decides. */
export class RenameEvidence {
  readonly #rename: Rename;
  /** Names for which later events can still be evidence. */
  readonly #telling: Set<string>;
  /** Names that a later rename uses as if this one had not happened. */
  readonly #contradicted = new Set<string>();

  /** `all`: what the same statement renamed. */
  constructor(rename: Rename, all: readonly Rename[]) {
    this.#rename = rename;
    this.#telling = new Set([keyOfPlace(rename.from)]);
    // In RENAME TABLE a TO b, b TO c nothing is b afterwards.
    if (!all.slice(all.indexOf(rename) + 1).some(({ from }) => keyOfPlace(from) === keyOfPlace(rename.to)))
      this.#telling.add(keyOfPlace(rename.to));
  }

  /** Null if they are inconclusive. */
  ofRows({ schema, table }: { readonly schema: string; readonly table: string }): RenameKind | null {
    return this.#tell(keyOf(schema, table), true);
  }

  /** Null if it is inconclusive. */
  ofStatement(outline: StatementOutline, defaultSchema: string): RenameKind | null {
    if (outline.isTemporary) return null;
    if (outline.what === "drop database" || (outline.what === "create database" && outline.orReplace)) {
      for (const place of [this.#rename.from, this.#rename.to])
        if (place.schema === outline.names[0]?.schema) this.#telling.delete(keyOfPlace(place));
      return this.#kindIfUntold();
    }
    // MariaDB logs CREATE TABLE IF NOT EXISTS only if it created the table, but always logs DROP TABLE IF EXISTS.
    const isCreate = /^create (?:table|sequence)/.test(outline.what);
    // A DROP of several tables that finds only one of them is logged with all names.
    const mayNameMissing = outline.what.startsWith("drop ") && outline.names.length > 1;
    const saysNothing = outline.orReplace || (outline.ifExists && !isCreate) || mayNameMissing;
    for (const each of outline.names) {
      if (each.role !== "subject" && each.role !== "newName" && each.role !== "exchanged") continue;
      const key = keyOf(schemaOfName(each, outline, defaultSchema), each.name);
      // A table may become a partition, or be made of one.
      const kind = saysNothing || each.role === "exchanged" ? null : this.#tell(key, each.role === "subject" && !isCreate);
      // A later rename may concern a temporary table itself. Only one that takes the old name is trusted, as in a swap.
      const isProof = outline.what !== "rename table" || (kind === "real" && each.role === "newName");
      if (kind !== null && isProof) return kind;
      if (kind === "temporary") this.#contradicted.add(key);
      this.#telling.delete(key);
    }
    return this.#kindIfUntold();
  }

  /** A new view shows that no table had its name. MariaDB logs the statement in a form of its own. */
  ofNewView(sql: string, defaultSchema: string): RenameKind | null {
    const [, schema, name] = newView.exec(sql) ?? [];
    const unquoted = (text: string) => text.replaceAll("``", "`");
    return name === undefined ? null : this.#tell(keyOf(schema === undefined ? defaultSchema : unquoted(schema), unquoted(name)), false);
  }

  /** At the end of the binlog, decides from the tables that existed when the scan started. */
  atEnd(isThere: { readonly from: boolean; readonly to: boolean }): RenameKind {
    const { from, to } = this.#rename;
    return this.#tell(keyOfPlace(from), isThere.from) ?? this.#tell(keyOfPlace(to), isThere.to) ?? "real";
  }

  #tell(key: string, wasThere: boolean): RenameKind | null {
    if (!this.#telling.has(key)) return null;
    return wasThere === (key === keyOfPlace(this.#rename.from)) ? "temporary" : "real";
  }

  /** Null while a name can still tell. If both were dropped or replaced, the target ends up the same either way. */
  #kindIfUntold(): RenameKind | null {
    if (this.#telling.size > 0) return null;
    return this.#contradicted.size === 2 ? "temporary" : "real";
  }
}

export function keyOfPlace({ schema, name }: PlaceName): string {
  return keyOf(schema, name);
}
