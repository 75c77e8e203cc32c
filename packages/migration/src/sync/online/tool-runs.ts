/** Notices when gh-ost or pt-online-schema-change is at work, and keeps what it did from the beginning. */

import {
  type DdlStatement,
  lowerName,
  mapTables,
  printStatement,
  type QueryEvent,
  type StatementOutline,
  schemaOfName,
} from "@skein/mysql";
import type { OnlineDdl, OnlineDdlRecord } from "../../filter/core/online-ddl.ts";
import { type Rename, renamesOf } from "../ddl/core/rename-evidence.ts";
import type { PlaceName } from "../ddl/core/written-statement.ts";
import type { ShadowRows } from "./core/shadow-rows.ts";

export interface ToolRunsOptions {
  readonly online: OnlineDdl;
  readonly flavor: "mysql" | "mariadb";
  readonly shadowRows: ShadowRows;
  /** Whether its table waits for other shards, so that the stream has already passed its swap. */
  readonly isHeld: (record: OnlineDdlRecord) => boolean;
  /** Makes a record durable, or forgets it. */
  readonly save: (record: OnlineDdlRecord, isForgotten: boolean) => Promise<void>;
  /** Event filters would judge a tool's statements like the user's own, so its tables must then be known before its first trigger. */
  readonly hasFilters: (table: PlaceName) => boolean;
  /** Whether a route gives a tool's table the target of the one that the tool works on. */
  readonly sharesTarget: (table: PlaceName) => boolean;
  /** The task has copied or replicated it. */
  readonly isKnown: (table: PlaceName) => boolean;
  /** Reads ahead in the binlog. */
  readonly isCreatedByTool: (table: PlaceName) => Promise<boolean>;
  /** Reads ahead for a shadow that takes this table's name. */
  readonly isSwappedNext: (table: PlaceName) => Promise<boolean>;
  /** Under its routed name, which may be another table's. */
  readonly isInTarget: (table: PlaceName) => Promise<boolean>;
  /** Drops a table in the target that was followed like any other until now, and is still empty. */
  readonly takeAway: (table: PlaceName) => Promise<void>;
}

const signature = /\/\*\s*gh-ost\s*\*\//;
const droppedTrigger = /(?:(?:`([^`]+)`|(\w+))\.)?`?(pt_osc_\w+)/;

/** Whether the statement creates a trigger by which pt-online-schema-change writes to this shadow. */
export function isToolTrigger({ what, names }: StatementOutline, sql: string, shadow: string): boolean {
  if (what !== "create trigger" || !names.some(({ role, name }) => role === "trigger" && name.startsWith("pt_osc_"))) return false;
  return [/`/, /[\s.("]/].some((separator) => sql.toLowerCase().split(separator).includes(shadow.toLowerCase()));
}

/** Whether the statement is gh-ost's creation of a table. */
export function isSignedCreate({ what }: StatementOutline, sql: string): boolean {
  return what.startsWith("create table") && signature.test(sql);
}

/** Whether the statement is the first of gh-ost's `--cut-over=two-step`, in which the real table makes room for the shadow. */
export function isSignedRetreat(online: OnlineDdl, outline: StatementOutline, { schema, sql }: QueryEvent): boolean {
  return signature.test(sql) && renamesOf(outline, schema).some(({ from, to }) => online.isToolRename(from.schema, from.name, to.name));
}

export class ToolRuns {
  readonly #options: ToolRunsOptions;

  constructor(options: ToolRunsOptions) {
    this.#options = options;
  }

  /** Call before each statement. `parsed` is called only for tables that look like shadows. */
  async watch(outline: StatementOutline, event: QueryEvent, parsed: () => readonly DdlStatement[]): Promise<void> {
    const { online, shadowRows, save, takeAway, isHeld } = this.#options;
    if (outline.what === "drop trigger") {
      const [, quoted, bare, trigger = ""] = droppedTrigger.exec(event.sql) ?? [];
      for (const record of online.detach(quoted ?? bare ?? event.schema, trigger, isHeld)) await save(record, false);
      return;
    }
    if (outline.what === "drop database") {
      const dropped = outline.names[0]?.schema ?? event.schema;
      for (const record of online.records.filter((each) => each.ghostSchema === dropped && !isHeld(each))) {
        online.forget(record);
        await save(record, true);
      }
      return;
    }
    const subject = outline.names.find(({ role }) => role === "subject");
    if (subject === undefined || subject.name === "") return;
    const schema = schemaOfName(subject, outline, event.schema);
    const { name } = subject;
    if (outline.what === "create trigger") {
      const trigger = outline.names.find(({ role }) => role === "trigger")?.name ?? "";
      const writesTo = (shadow: string) => isToolTrigger(outline, event.sql, shadow);
      for (const record of online.attach(schema, trigger, writesTo)) await save(record, false);
      for (const { ghostTable } of online.guesses(schema, name)) {
        if (!writesTo(ghostTable)) continue;
        await takeAway({ schema, name: ghostTable });
        await save(online.confirm(schema, ghostTable), false);
      }
      return;
    }
    if (!signature.test(event.sql)) await this.#noteRetired(renamesOf(outline, event.schema));
    if (outline.what === "drop table" || outline.what === "rename table") {
      for (const each of outline.names) {
        const of = schemaOfName(each, outline, event.schema);
        const record = each.role !== "subject" || online.isToolTable(of, each.name) ? null : online.drop(of, each.name);
        if (record !== null) await save(record, true);
        if (outline.what === "drop table" && (await this.#isAbsentLeftover({ schema: of, name: each.name }))) online.begin(of, each.name);
      }
      return;
    }
    if (isSignedRetreat(online, outline, event)) return;
    if (/^(?:truncate|alter) table$/.test(outline.what)) for (const record of online.bypass(schema, name)) await save(record, false);
    const { kind, realTable } = online.classify(name);
    const isCreate = outline.what.startsWith("create table");
    if (isCreate && kind === "shadow") shadowRows.begin(schema, name);
    if (online.isToolTable(schema, name)) return;
    // gh-ost shortens long names and can be given others. A shadow that does not name its table is followed like any other.
    const isMisnamed = outline.names.some(({ role, name: like }) => role === "like" && like !== realTable);
    if (
      !isMisnamed &&
      (isSignedCreate(outline, event.sql) || (isCreate && kind === "shadow" && (await this.#isShadowAtOnce({ schema, name }))))
    ) {
      const record = online.begin(schema, name);
      if (record !== null) await save(record, false);
      return;
    }
    if (kind !== "shadow") return;
    const record = this.#guess(outline.what, schema, name, parsed);
    if (record !== null) await save(record, false);
  }

  /** A run that was given up leaves its shadow. A rename that looks like the first half of its swap is then the user's own. */
  async #noteRetired(renames: readonly Rename[]): Promise<void> {
    const { online, save, isSwappedNext } = this.#options;
    for (const { from, to } of renames) {
      if (!online.isToolRename(from.schema, from.name, to.name)) continue;
      const successor = renames.find((next) => next.to.schema === from.schema && next.to.name === from.name)?.from;
      if (successor === undefined ? await isSwappedNext(from) : online.isToolTable(successor.schema, successor.name)) continue;
      for (const record of online.abandon(from.schema, from.name)) await save(record, false);
    }
  }

  async #isShadowAtOnce(table: PlaceName): Promise<boolean> {
    const { isKnown, hasFilters, isInTarget, isCreatedByTool } = this.#options;
    return !isKnown(table) && (hasFilters(table) || (await isInTarget(table))) && (await isCreatedByTool(table));
  }

  /** gh-ost begins by dropping what an earlier run may have left. The drop forgets the record again. */
  async #isAbsentLeftover(table: PlaceName): Promise<boolean> {
    const { online, hasFilters, sharesTarget, isKnown, isInTarget } = this.#options;
    if (online.classify(table.name).kind === "real" || online.isToolTable(table.schema, table.name)) return false;
    return sharesTarget(table) ? !isKnown(table) : hasFilters(table) && !(await isInTarget(table));
  }

  #guess(what: string, schema: string, name: string, parsed: () => readonly DdlStatement[]): OnlineDdlRecord | null {
    const { online, flavor } = this.#options;
    if (what.startsWith("create table")) return online.guess(schema, name, null);
    if (!/^alter table$|index$/.test(what)) return null;
    const { realTable } = online.classify(name);
    const [statement] = parsed();
    if (statement === undefined) return null;
    // A source that ignores letter case logs names as they were typed.
    const isShadow = (table: string) => lowerName(table) === lowerName(name);
    const onReal = mapTables(statement, (of, table) => (isShadow(table) ? { schema, name: realTable } : { schema: of, name: table }));
    return online.guess(schema, name, printStatement(onReal, { dialect: flavor }));
  }
}
