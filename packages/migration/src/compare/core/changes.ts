/**
 * What a stretch of binlog may have changed. The log only names the rows to compare; their values come from the tables. So naming
 * too much is harmless, and whatever cannot be understood counts as a change of the whole table.
 */
import { isCodedError } from "@skein/base";
import {
  createRowDecoder,
  outlineStatement,
  type QueryEvent,
  type Row,
  type RowDecoder,
  type RowsEvent,
  type TableMap,
} from "@skein/mysql";
import { isCounterAlter } from "../../copy/core/own-alter-text.ts";
import { foldedKeyOf } from "../../sync/rows/core/table-key.ts";
import type { Pairing } from "../catalog.ts";
import { type ComparedTable, nameOf, type Side, type SideColumn } from "./compared-table.ts";
import { normalized, type RowKey } from "./rows.ts";
import type { Scope } from "./scope.ts";

export type Action = RowsEvent["action"];

/** Tables are named by the ids of their pairings. */
export class Changes {
  readonly keys = new Map<string, Map<RowKey, Action>>();
  readonly whole = new Set<string>();
  /** Their definitions may have changed too. Includes new tables. */
  readonly redefined = new Set<string>();
  readonly counts = { insert: 0, update: 0, delete: 0 };
  keyCount = 0;

  get tables(): string[] {
    return [...new Set([...this.keys.keys(), ...this.whole, ...this.redefined])];
  }

  has(id: string, key: RowKey): boolean {
    return this.whole.has(id) || this.redefined.has(id) || this.keys.get(id)?.has(key) === true;
  }
}

/** Reached only within one transaction. Comparing the table then takes less memory than listing its rows. */
const keyCountMax = 400_000;

const harmless =
  /^(?:grant|revoke|flush|analyze|optimize|set|(?:create|alter) database|\w+ (?:view|trigger|procedure|function|package|event|user|role))$/;

interface Watcher {
  readonly pairing: Pairing;
  /** Null if the event cannot say which of the compared rows change. */
  readonly side: Side | null;
  readonly action: Action | null;
  compiled?: { readonly fingerprint: string; readonly decoder: RowDecoder };
}

/** Translates the events of one server. */
export class ChangeReader {
  readonly #pairings: readonly Pairing[];
  readonly #scope: Scope | null;
  /** By lower-case name, since a server may ignore case. */
  readonly #watchers = new Map<string, Watcher[]>();

  /** `scope` is null for the target. */
  constructor(server: number, scope: Scope | null, pairings: readonly Pairing[]) {
    this.#pairings = pairings;
    this.#scope = scope;
    for (const pairing of pairings) {
      const { table, sources, target, ancestors } = pairing;
      const sides = table === null ? [] : [...table.sources, table.target];
      const own = [...sources, target].map((place, at) => ({ ...place, side: sides[at] ?? null, action: null }));
      for (const each of [...own, ...ancestors.map((ancestor) => ({ ...ancestor, side: null }))]) {
        if (each.server !== server) continue;
        const name = foldedKeyOf(each.schema, each.name);
        this.#watchers.getOrInsert(name, []).push({ pairing, side: each.side, action: each.action });
      }
    }
  }

  addRows(event: RowsEvent, changes: Changes): void {
    for (const watcher of this.#watchers.get(foldedKeyOf(event.table.schema, event.table.table)) ?? []) {
      if (watcher.action !== null && watcher.action !== event.action) continue;
      const { id } = watcher.pairing;
      const keys = changes.keyCount < keyCountMax ? loggedKeys(watcher, event) : null;
      if (keys === null) {
        changes.whole.add(id);
        continue;
      }
      const known = changes.keys.get(id) ?? new Map<RowKey, Action>();
      changes.keys.set(id, known);
      changes.keyCount -= known.size;
      for (const key of keys) known.set(key, event.action);
      changes.keyCount += known.size;
      changes.counts[event.action] += event.action === "update" ? keys.length / 2 : keys.length;
    }
  }

  addStatement(event: QueryEvent, flavor: "mysql" | "mariadb", changes: Changes): void {
    const outline = unlessCoded(() => outlineStatement(event.sql, { flavor }) ?? { what: "set", names: [], hasQuery: false });
    if (outline !== null && (harmless.test(outline.what) || isCounterAlter(event.sql))) return;
    if (outline === null || outline.names.length === 0) return this.addEverything(changes);
    // The query that fills a new table may call a function that writes to any other.
    if (outline.hasQuery) this.addEverything(changes);
    for (const { schema = event.schema, name, role } of outline.names) {
      if (role === "like" || role === "referenced" || role === "qualifier") continue;
      const key = foldedKeyOf(schema, name);
      const named = name === "" ? [...this.#watchers.keys()].filter((each) => each.startsWith(key)) : [key];
      for (const { pairing } of named.flatMap((each) => this.#watchers.get(each) ?? [])) changes.redefined.add(pairing.id);
      if (name === "" || this.#scope?.includes(schema, name) !== true) continue;
      const route = this.#scope.route(schema, name);
      changes.redefined.add(nameOf({ schema: route.schema, name: route.table }));
    }
  }

  addEverything(changes: Changes): void {
    for (const { id } of this.#pairings) changes.redefined.add(id);
  }
}

/** An update gives two keys per row. */
function loggedKeys(watcher: Watcher, event: RowsEvent): RowKey[] | null {
  const { side } = watcher;
  const { table } = watcher.pairing;
  if (side === null || table === null) return null;
  const rows = unlessCoded(() => decoderOf(watcher, side, event.table).decodePartial(event));
  return rows === null ? null : keysOfRows(table, side, rows);
}

/** For rows as the binlog has them. Null if they lack a column of the key. */
export function keysOfRows(table: ComparedTable, side: Side, rows: readonly Partial<Row>[]): RowKey[] | null {
  const indexes = table.key.map((at) => (side.columns[at] as SideColumn).index);
  if (rows.some((row) => indexes.some((index) => index >= 0 && row[index] === undefined))) return null;
  return rows.map((row) => loggedKey(table, side, row));
}

function decoderOf(watcher: Watcher, side: Side, map: TableMap): RowDecoder {
  const { fingerprint } = map;
  if (watcher.compiled?.fingerprint !== fingerprint) watcher.compiled = { fingerprint, decoder: createRowDecoder(map, side.definition) };
  return watcher.compiled.decoder;
}

function loggedKey(table: ComparedTable, side: Side, row: Partial<Row>): RowKey {
  const values = table.key.map((at) => {
    const { index, type, constant } = side.columns[at] as SideColumn;
    const value = constant ?? row[index] ?? null;
    return value === null ? null : normalized(table, at, table.columns[at]?.fromLog?.(value, type) ?? null);
  });
  return JSON.stringify(values);
}

function unlessCoded<T>(read: () => T): T | null {
  try {
    return read();
  } catch (error) {
    if (isCodedError(error)) return null;
    throw error;
  }
}
