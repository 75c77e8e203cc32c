/**
 * gh-ost and pt-online-schema-change as they look in a binlog. The tool alters a shadow table, copies rows into it, and swaps
 * it with the real one; what must reach the target is the alter, at the moment of the swap, on the real table.
 *
 *   CREATE/DROP shadow, trash     → nothing (a DROP forgets what was saved)
 *   ALTER shadow                  → saved under the shadow's name
 *   RENAME real → trash           → the trash table is the tool's from now on
 *   RENAME shadow → real          → the saved statements, on the real table; then forgotten
 *   RENAME real → shadow          → 36044;  shadow → another shadow → 36045
 *
 * A name alone proves nothing: users have tables named _items_new, too. gh-ost signs its statements; pt-online-schema-change
 * shows itself by its triggers, when the shadow is there already. Until then what is done to the shadow is kept as a guess, while
 * the table is followed like any other.
 */
import { dmErrors } from "../../errors.ts";
import { PatternError, safeRegExp } from "./name-pattern.ts";

export type TableKind = "real" | "shadow" | "trash";

export interface OnlineTables {
  /** The table's kind, and the name of the real table it belongs to. */
  classify(table: string): { readonly kind: TableKind; readonly realTable: string };
}

export const defaultShadowRules = ["^_(.+)_(?:new|gho)$"] as const;
export const defaultTrashRules = ["^_(.+)_(?:ghc|del|old)$"] as const;

/** Throws 20048 for a rule without exactly one group. */
export function createOnlineTables(shadowRules: readonly string[], trashRules: readonly string[]): OnlineTables {
  const compile = (kind: string, rules: readonly string[]) =>
    rules.map((rule) => {
      const anchored = `${rule.startsWith("^") ? "" : "^"}${rule}${rule.endsWith("$") ? "" : "$"}`;
      try {
        const regexp = safeRegExp(anchored, "u");
        if (regexp.groupCount !== 1) throw new PatternError(`it has ${regexp.groupCount} groups instead of 1`);
        return regexp;
      } catch (error) {
        throw dmErrors.onlineDdlRule([kind, rule, (error as Error).message], error);
      }
    });
  const shadow = compile("shadow-table-rules", shadowRules);
  const trash = compile("trash-table-rules", trashRules);
  return {
    classify: (table) => {
      for (const regexp of shadow) {
        const match = regexp.exec(table);
        if (match !== null) return { kind: "shadow", realTable: match[1] as string };
      }
      for (const regexp of trash) {
        const match = regexp.exec(table);
        if (match !== null) return { kind: "trash", realTable: match[1] as string };
      }
      return { kind: "real", realTable: table };
    },
  };
}

export interface OnlineDdlRecord {
  readonly ghostSchema: string;
  readonly ghostTable: string;
  /** Statements on the real table, in order. */
  readonly ddls: readonly string[];
  /** So far, only the name suggests a tool. */
  readonly isGuess?: true;
  /** The triggers that kept the shadow up to date were dropped. */
  readonly isDetached?: true;
  /** A statement changed the real table in a way that the tool does not carry over to the shadow. */
  readonly isBypassed?: true;
  /** The run was given up: a later one works on the table with another shadow, or the table was renamed. */
  readonly isAbandoned?: true;
}

/** A logged statement about one table; RENAME includes both names. */
export type OnlineDdlEvent =
  | { readonly kind: "create" | "drop"; readonly schema: string; readonly table: string }
  /** `sqlOnReal`: the statement with the shadow's name replaced by the real table's. */
  | { readonly kind: "alter"; readonly schema: string; readonly table: string; readonly sqlOnReal: string }
  | {
      readonly kind: "rename";
      readonly schema: string;
      readonly table: string;
      readonly toSchema: string;
      readonly toTable: string;
      readonly sql: string;
    };

export type OnlineDdlAction =
  /** Not an online DDL: handle the statement as it is. */
  | { readonly kind: "passThrough" }
  | { readonly kind: "nothing" }
  /** Keep (durably, before the checkpoint passes) or forget what is saved for the shadow table. */
  | { readonly kind: "save" | "forget"; readonly record: OnlineDdlRecord }
  /** Run these on the real table, then forget the record. */
  | {
      readonly kind: "execute";
      readonly ddls: readonly string[];
      readonly record: OnlineDdlRecord;
      readonly realSchema: string;
      readonly realTable: string;
    };

interface TableName {
  readonly schema: string;
  readonly table: string;
}

const triggerPrefixLengthMax = 60;

export class OnlineDdl {
  readonly #tables: OnlineTables;
  readonly #records = new Map<string, OnlineDdlRecord>();

  constructor(tables: OnlineTables, saved: readonly OnlineDdlRecord[]) {
    this.#tables = tables;
    for (const record of saved) this.#records.set(keyOf(record.ghostSchema, record.ghostTable), record);
  }

  get records(): readonly OnlineDdlRecord[] {
    return [...this.#records.values()];
  }

  classify(table: string): ReturnType<OnlineTables["classify"]> {
    return this.#tables.classify(table);
  }

  /** Whether a tool made this table, in a run that was seen. */
  isToolTable(schema: string, table: string): boolean {
    const record = this.#records.get(keyOf(schema, table));
    return record !== undefined && !record.isGuess;
  }

  /** The first half of a tool's swap: the real table makes room for the shadow. Tools may add a time or underscores to the old name. */
  isToolRename(schema: string, from: string, to: string): boolean {
    return this.#tables.classify(to).kind === "trash" && this.hasShadow(schema, from);
  }

  /** Whether a tool is at work on this table. */
  hasShadow(schema: string, realTable: string): boolean {
    return this.#shadowsOf(schema, realTable).length > 0;
  }

  #shadowsOf(schema: string, realTable: string): OnlineDdlRecord[] {
    return this.records.filter(({ isGuess, isAbandoned, ghostSchema, ghostTable }) => {
      const ghost = this.#tables.classify(ghostTable);
      return !isGuess && !isAbandoned && ghostSchema === schema && ghost.kind === "shadow" && ghost.realTable === realTable;
    });
  }

  /**
   * The table's CREATE statement bears a tool's signature. The result must be saved for restarts. Null if the name does not fit a tool.
   */
  begin(schema: string, table: string): OnlineDdlRecord | null {
    if (this.#tables.classify(table).kind === "real") return null;
    return this.#keep({ ghostSchema: schema, ghostTable: table, ddls: [] });
  }

  /** Remembers changes to a possible shadow table in case a tool is detected later. `sqlOnReal` is null for its creation. */
  guess(schema: string, table: string, sqlOnReal: string | null): OnlineDdlRecord | null {
    if (this.#tables.classify(table).kind !== "shadow") return null;
    const before = sqlOnReal === null ? [] : this.#records.get(keyOf(schema, table))?.ddls;
    if (before === undefined) return null; // it was there before this task: a tool's run that began then is followed as it is
    return this.#keep({ ghostSchema: schema, ghostTable: table, ddls: appended(before, sqlOnReal), isGuess: true });
  }

  /** Tables that look like shadows of this one. */
  guesses(schema: string, realTable: string): readonly OnlineDdlRecord[] {
    return this.records.filter(
      ({ isGuess, ghostSchema, ghostTable }) =>
        isGuess === true && ghostSchema === schema && this.#tables.classify(ghostTable).realTable === realTable,
    );
  }

  /** Confirms a guess: the table is a tool's. */
  confirm(ghostSchema: string, ghostTable: string): OnlineDdlRecord {
    return this.#keep({ ghostSchema, ghostTable, ddls: this.#records.get(keyOf(ghostSchema, ghostTable))?.ddls ?? [] });
  }

  /** The shadows that pt-online-schema-change keeps up to date with this trigger, now marked as having lost it. */
  detach(schema: string, trigger: string, isHeld: (record: OnlineDdlRecord) => boolean): OnlineDdlRecord[] {
    return this.#fedBy(schema, trigger).flatMap((record) => (isHeld(record) ? [] : this.#keep({ ...record, isDetached: true })));
  }

  /** Undoes `detach` for the shadow that the new trigger writes to: the tool may drop each trigger just before it creates it. */
  attach(schema: string, trigger: string, writesTo: (shadow: string) => boolean): OnlineDdlRecord[] {
    return this.#fedBy(schema, trigger).flatMap(({ isDetached, ...record }) => {
      if (!writesTo(record.ghostTable)) return this.#keep({ ...record, isDetached: true, isAbandoned: true });
      return isDetached ? this.#keep(record) : [];
    });
  }

  /** The shadows of a table that is truncated or altered, now marked as having missed that. */
  bypass(schema: string, realTable: string): OnlineDdlRecord[] {
    return this.#shadowsOf(schema, realTable).map((record) => this.#keep({ ...record, isBypassed: true }));
  }

  /** The shadows of a table that has left its name without them, now marked as those of no run. */
  abandon(schema: string, realTable: string): OnlineDdlRecord[] {
    return this.#shadowsOf(schema, realTable).map((record) => this.#keep({ ...record, isDetached: true, isAbandoned: true }));
  }

  recordOf(schema: string, shadow: string): OnlineDdlRecord | undefined {
    return this.#records.get(keyOf(schema, shadow));
  }

  #fedBy(schema: string, trigger: string): OnlineDdlRecord[] {
    return this.records.filter(({ isGuess, ghostSchema, ghostTable }) => {
      const { kind, realTable } = this.#tables.classify(ghostTable);
      const prefix = `pt_osc_${schema}_${realTable}`.replaceAll(/\W/g, "_").slice(0, triggerPrefixLengthMax);
      const isNamed = trigger.replace(/_(?:ins|upd|del)$/, "").toLowerCase() === prefix.toLowerCase();
      return !isGuess && ghostSchema === schema && kind === "shadow" && isNamed;
    });
  }

  /** The table is dropped or renamed. Null if nothing was saved for it. */
  drop(schema: string, table: string): OnlineDdlRecord | null {
    const record = this.#records.get(keyOf(schema, table));
    if (record !== undefined) this.forget(record);
    return record ?? null;
  }

  /** As it was kept. */
  restore(record: OnlineDdlRecord): void {
    this.#keep(record);
  }

  #keep(record: OnlineDdlRecord): OnlineDdlRecord {
    this.#records.set(keyOf(record.ghostSchema, record.ghostTable), record);
    return record;
  }

  /** Of a table that belongs to a run, or a real one. */
  handle(event: OnlineDdlEvent): OnlineDdlAction {
    const { kind } = this.#tables.classify(event.table);
    switch (event.kind) {
      case "create":
        // A new run of the tool discards the state of the previous one.
        if (kind === "real") return { kind: "passThrough" };
        return { kind: "save", record: this.#keep({ ghostSchema: event.schema, ghostTable: event.table, ddls: [] }) };
      case "drop":
        if (kind === "real") return { kind: "passThrough" };
        return this.#forget(event.schema, event.table);
      case "alter": {
        if (kind === "real") return { kind: "passThrough" };
        if (kind === "trash") return { kind: "nothing" };
        const before = this.#records.get(keyOf(event.schema, event.table));
        const ddls = appended(before?.ddls ?? [], event.sqlOnReal);
        return { kind: "save", record: this.#keep({ ...before, ghostSchema: event.schema, ghostTable: event.table, ddls }) };
      }
      case "rename": {
        const to = this.#tables.classify(event.toTable);
        if (kind === "real") {
          if (to.kind === "shadow") throw dmErrors.onlineRenameReal([event.sql]);
          if (to.kind !== "trash") return { kind: "passThrough" };
          return { kind: "save", record: this.#keep({ ghostSchema: event.toSchema, ghostTable: event.toTable, ddls: [] }) };
        }
        if (kind === "trash") return { kind: "nothing" };
        if (to.kind === "shadow") throw dmErrors.onlineRenameOther([event.sql]);
        if (to.kind === "trash") return this.#forget(event.schema, event.table);
        const record = this.#records.get(keyOf(event.schema, event.table));
        if (record === undefined) throw dmErrors.onlineMetadata([event.schema, event.table]);
        return { kind: "execute", ddls: record.ddls, record, realSchema: event.toSchema, realTable: event.toTable };
      }
      default:
        return event satisfies never;
    }
  }

  /**
   * The tools swap tables in one RENAME: real → trash, shadow → real. Throws 20049 if the rules match only one half, since the other
   * would be applied to a table that is still needed, and 36061 if the old table is swapped back.
   */
  checkSwap(renames: readonly { readonly from: TableName; readonly to: TableName }[], sql: string): void {
    for (const out of renames) {
      if (this.#undoes(out.from, out.to)) {
        const problem = `it undoes an online schema change, but the target has no ${out.from.table} to go back to`;
        const advice = "use `binlog replace` with statements that undo the change, then `validation repair --all-rows`";
        throw dmErrors.ddlJob([sql], new Error(`${problem}; ${advice}`));
      }
    }
    for (const out of renames) {
      const back = renames.find(({ to }) => to.schema === out.from.schema && to.table === out.from.table);
      if (back === undefined) continue;
      const isShadow = this.#tables.classify(back.from.table).kind === "shadow";
      const isTrash = this.#tables.classify(out.to.table).kind === "trash";
      if (isShadow !== isTrash) throw dmErrors.onlineDdlMixed([sql]);
    }
  }

  /** While the shadow is there, the swap has not happened and the target's table is the old one. */
  #undoes(from: TableName, to: TableName): boolean {
    const { kind, realTable } = this.#tables.classify(from.table);
    if (kind !== "trash" || !this.isToolTable(from.schema, from.table) || from.schema !== to.schema) return false;
    return realTable.replace(/^_+|_\d{14}$/g, "") === to.table.replace(/^_+/, "") && !this.hasShadow(to.schema, to.table);
  }

  /** After the statements of an `execute` are done. */
  forget(record: OnlineDdlRecord): void {
    this.#records.delete(keyOf(record.ghostSchema, record.ghostTable));
  }

  #forget(schema: string, table: string): OnlineDdlAction {
    const record = this.#records.get(keyOf(schema, table));
    if (record === undefined) return { kind: "nothing" };
    this.#records.delete(keyOf(schema, table));
    return { kind: "forget", record };
  }
}

/** A restart reads the statement again: it must not be saved twice. */
function appended(ddls: readonly string[], sql: string | null): readonly string[] {
  return sql === null || ddls.at(-1) === sql ? ddls : [...ddls, sql];
}

function keyOf(schema: string, table: string): string {
  return `${schema}\u0000${table}`;
}
