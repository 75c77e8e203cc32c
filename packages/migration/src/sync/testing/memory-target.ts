/**
 * A target in memory: unique and foreign keys, all-or-nothing transactions, the fence and the checkpoint table, driven by the statements that
 * replication really sends. Each transaction waits at a gate, so that a test decides in which order they commit and which never do.
 */
import { type Connection, type ExecuteResult, MysqlServerError, type ResultSet } from "@skein/mysql";
import { dmErrors } from "../../errors.ts";
import type { Target, TransactionBody, TransactionOptions } from "../../target/target.ts";
import { codedTargetError, StatementFailure } from "../../target/target-errors.ts";

type MemoryRow = Readonly<Record<string, string>>;

interface MemoryTable {
  /** The columns of each unique key. Keys containing NULL never conflict. */
  readonly uniques: readonly (readonly string[])[];
  readonly isTransactional: boolean;
  rows: MemoryRow[];
}

export type ForeignKeyRule = "CASCADE" | "SET NULL";

/** A column that refers to another table's `id`. */
export interface MemoryForeignKey {
  readonly child: string;
  readonly column: string;
  readonly parent: string;
  readonly onDelete: ForeignKeyRule;
  readonly onUpdate: ForeignKeyRule;
}

type ServerState = readonly { readonly table: MemoryTable; readonly rows: MemoryRow[] }[];

/** Simulates a missing safeguard, to prove that the simulation notices. */
export type BrokenRule = "none" | "fence" | "oneTransaction";

export class MemoryServer {
  readonly tables = new Map<string, MemoryTable>();
  /** By variable, the rows whose checksums its last statement added up. */
  readonly #sums = new Map<string, string>();
  /** Deletes and updates follow them after `SET foreign_key_checks = 1`. Replication inserts without checks. */
  readonly foreignKeys: MemoryForeignKey[] = [];
  #checksKeys = false;
  epoch = 0;

  create(name: string, uniques: readonly (readonly string[])[], isTransactional = true): void {
    this.tables.set(name, { uniques, isTransactional, rows: [] });
  }

  /** Sorted, each as `1,NULL,2`. */
  texts(name: string, columns: readonly string[]): string[] {
    return this.#table(name)
      .rows.map((row) => columns.map((column) => row[column]).join())
      .sort();
  }

  /** All or nothing. */
  run(statements: readonly string[]): void {
    const before = this.state();
    try {
      for (const statement of statements) this.execute(statement);
    } catch (error) {
      this.restore(before);
      throw error;
    }
  }

  state(): ServerState {
    return [...this.tables.values()].map((table) => ({ table, rows: table.rows }));
  }

  restore(state: ServerState): void {
    for (const { table, rows } of state) if (table.isTransactional) table.rows = rows;
    this.#checksKeys = false;
  }

  /** Returns the affected rows, counted as a server does for a session that asks for matches. */
  execute(sql: string): number {
    if (sql.startsWith("SET foreign_key_checks")) this.#checksKeys = sql.endsWith("1");
    if (sql.startsWith("SET ")) return 0;
    const put = /^(INSERT|REPLACE) INTO (\S+) (\([^)]*\)) VALUES (.*?)(?: ON DUPLICATE KEY UPDATE (.*))?$/s.exec(sql);
    if (put !== null) {
      const [, verb, name, columnText, values, updates] = put as unknown as string[];
      const columns = splitList((columnText as string).slice(1, -1)).map(bare);
      let count = 0;
      for (const group of splitList(values as string)) {
        const texts = splitList(group.slice(1, -1));
        const row = Object.fromEntries(columns.map((column, at) => [column, texts[at] as string]));
        const changed = updates === undefined ? null : splitList(updates).map((part) => bare(part.split("=")[0] as string));
        count += this.#put(this.#table(name as string), row, verb as string, changed);
      }
      return count;
    }
    const removal = /^DELETE FROM (\S+) WHERE (.*?)(?: LIMIT (\d+))?$/s.exec(sql);
    if (removal !== null) {
      const table = this.#table(removal[1] as string);
      const removed = new Set(this.#matches(table, removal[2] as string, removal[3]));
      table.rows = table.rows.filter((row) => !removed.has(row));
      for (const row of removed) this.#cascade(table, row, null);
      return removed.size;
    }
    const update = /^UPDATE (\S+) SET (.*) WHERE (.*) LIMIT 1$/s.exec(sql);
    if (update === null) throw new Error(`not a statement of replication: ${sql}`);
    const table = this.#table(update[1] as string);
    const at = table.rows.findIndex(condition(update[3] as string));
    if (at === -1) return 0;
    const changes = splitList(update[2] as string).map((part) => part.split("=") as [string, string]);
    const before = table.rows[at] as MemoryRow;
    changeRow(table, at, Object.fromEntries(changes.map(([name, value]) => [bare(name), value.trim()])));
    this.#checkParents(table, before, table.rows[at] as MemoryRow);
    this.#cascade(table, before, table.rows[at] as MemoryRow);
    return 1;
  }

  /** A plain SELECT of columns. Rows are in the order of their values. */
  read(sql: string): ResultSet {
    const [, list = "", name = "", where = ""] =
      /^SELECT (.*) FROM (\S+) WHERE (.*?)(?: ORDER BY .*| LOCK IN .*| FOR UPDATE)?$/s.exec(sql) ?? [];
    const columns = splitList(list).map((column) => /^CAST\((\w+)/.exec(column)?.[1] ?? column);
    const rows = this.#matches(this.#table(name), where, undefined).map((row) => columns.map((column) => valueOf(row[column])));
    return { columns: [], rows: rows.sort((a, b) => (a.join("\0") < b.join("\0") ? -1 : 1)) };
  }

  /** Answers the questions around a removal from a table without a key: its first matches, its copies of each row, and its sums. */
  select(sql: string): ResultSet {
    const [, one, other = ""] = /^SELECT (@\w+) = (@\w+)$/.exec(sql) ?? [];
    if (one !== undefined) return { columns: [], rows: [[this.#sums.get(one) === this.#sums.get(other) ? "1" : "0"]] };
    const [, name = "", where = "", limit] = /FROM (\S+) .*?WHERE (.*) (?:LIMIT (\d+)|GROUP BY .*) FOR UPDATE$/s.exec(sql) ?? [];
    const matches = this.#matches(this.#table(name), where, limit).map((row) =>
      Object.values(row).map((text) => (text === "NULL" ? null : text)),
    );
    if (limit !== undefined) return { columns: [], rows: matches };
    const groups = [...Map.groupBy(matches, (row) => row.join()).values()];
    return { columns: [], rows: groups.map((copies) => [...(copies[0] ?? []), String(copies.length)]) };
  }

  #checkParents(table: MemoryTable, before: MemoryRow, after: MemoryRow): void {
    for (const { child, column, parent } of this.#checksKeys ? this.foreignKeys : []) {
      const id = after[column];
      if (this.#table(child) !== table || id === before[column] || id === "NULL") continue;
      if (!this.#table(parent).rows.some((row) => row["id"] === id)) throw new MysqlServerError(1452, "23000", `${parent} has no ${id}`);
    }
  }

  /** `after` is null for a delete. */
  #cascade(table: MemoryTable, before: MemoryRow, after: MemoryRow | null): void {
    if (!this.#checksKeys || before["id"] === after?.["id"]) return;
    for (const { child, column, parent, onDelete, onUpdate } of this.foreignKeys) {
      if (this.#table(parent) !== table) continue;
      const children = this.#table(child);
      const reached = children.rows.filter((row) => row[column] === before["id"]);
      const id = (after === null ? onDelete : onUpdate) === "SET NULL" ? "NULL" : after?.["id"];
      if (id === undefined) {
        children.rows = children.rows.filter((row) => !reached.includes(row));
        for (const row of reached) this.#cascade(children, row, null);
      } else children.rows = children.rows.map((row) => (reached.includes(row) ? { ...row, [column]: id } : row));
    }
  }

  #matches({ rows }: MemoryTable, where: string, limit: string | undefined): MemoryRow[] {
    const [, inner = where, variable] = /^IF\((.*),(@\w+):=.*,0\)$/s.exec(where) ?? [];
    const matches = rows.filter(condition(inner)).slice(0, Number(limit ?? Number.POSITIVE_INFINITY));
    if (variable !== undefined) this.#sums.set(variable, JSON.stringify(matches));
    return matches;
  }

  #table(name: string): MemoryTable {
    const table = this.tables.get(name.replaceAll("`", ""));
    if (table === undefined) throw new Error(`no table ${name}`);
    return table;
  }

  #put(table: MemoryTable, row: MemoryRow, verb: string, changed: readonly string[] | null): number {
    const { rows } = table;
    const at = clashIn(table, row);
    if (at !== -1 && changed !== null) {
      changeRow(table, at, Object.fromEntries(changed.map((name) => [name, row[name] as string])));
      return changed.every((name) => rows[at]?.[name] === row[name]) ? 1 : 2;
    }
    if (at !== -1 && verb !== "REPLACE") throw duplicate(row);
    const kept = rows.filter((other) => !table.uniques.some((key) => sharesKey(key, row, other)));
    table.rows = [...kept, row];
    return rows.length - kept.length + 1;
  }
}

function changeRow(table: MemoryTable, at: number, values: MemoryRow): void {
  const row = { ...table.rows[at], ...values };
  if (clashIn(table, row, at) !== -1) throw duplicate(row);
  table.rows = table.rows.with(at, row);
}

/** The index of the row in the way, or -1. Keys are tried in their order, as a server does. */
function clashIn({ uniques, rows }: MemoryTable, row: MemoryRow, ownIndex = -1): number {
  return uniques.map((key) => rows.findIndex((other, at) => at !== ownIndex && sharesKey(key, row, other))).find((at) => at !== -1) ?? -1;
}

function sharesKey(key: readonly string[], row: MemoryRow, other: MemoryRow): boolean {
  return key.every((column) => row[column] !== "NULL" && row[column] === other[column]);
}

function duplicate(row: MemoryRow): Error {
  return new MysqlServerError(1062, "23000", `Duplicate entry ${JSON.stringify(row)}`);
}

/** The value of a literal. Backslashes escape only quotes and themselves in the texts that are stored here. */
function valueOf(text: string | undefined): string | null {
  if (text === undefined || text === "NULL") return null;
  return /^(?:_utf8mb4)?'(.*)'$/s.exec(text)?.[1]?.replace(/\\(.)|'(')/gs, "$1$2") ?? text;
}

/** Splits at separators that are outside of quotes and parentheses. */
function splitList(text: string, separator = ","): string[] {
  const parts: string[] = [];
  let depth = 0;
  let start = 0;
  let isQuoted = false;
  for (let at = 0; at < text.length; at++) {
    const char = text[at];
    if (isQuoted && char === "\\") at++;
    else if (char === "'") isQuoted = !isQuoted;
    else if (isQuoted) continue;
    else if (char === "(") depth++;
    else if (char === ")") depth--;
    else if (text.startsWith(separator, at) && depth === 0) {
      parts.push(text.slice(start, at).trim());
      start = at + separator.length;
    }
  }
  return [...parts, text.slice(start).trim()];
}

function bare(name: string): string {
  return name.replaceAll("`", "").trim();
}

function isCheckpoint(statement: string): boolean {
  return statement.includes("syncer_checkpoint");
}

function condition(text: string): (row: MemoryRow) => boolean {
  if (text.startsWith("IF(")) return condition(text.slice("IF(".length, -",1,0)".length));
  const parts = splitList(text, " AND ").map((part): ((row: MemoryRow) => boolean) => {
    if (part.includes(" OR ")) {
      const branches = splitList(part.slice(1, -1), " OR ").map(condition);
      return (row) => branches.some((matches) => matches(row));
    }
    if (part.endsWith(" IS NOT NULL")) return (row) => row[bare(part.slice(0, -" IS NOT NULL".length))] !== "NULL";
    const within = /^(\S+) IN \((.*)\)$/s.exec(part);
    if (within !== null) {
      const names = splitList((within[1] as string).replace(/^\((.*)\)$/, "$1")).map(bare);
      const lists = new Set(splitList(within[2] as string).map((item) => item.replace(/^\((.*)\)$/s, "$1")));
      return (row) => names.every((name) => row[name] !== "NULL") && lists.has(names.map((name) => row[name]).join());
    }
    if (part.endsWith(" IS NULL")) return (row) => row[bare(part.slice(0, -" IS NULL".length))] === "NULL";
    const [, lower, bound] = /^(\w+) < (\d+)$/.exec(part) ?? [];
    if (lower !== undefined) return (row) => Number(row[lower]) < Number(bound);
    const [name, value] = part.split(" = ");
    const column = bare(name as string);
    return (row) => value !== "NULL" && row[column] === value;
  });
  return (row) => parts.every((matches) => matches(row));
}

export interface GateAnswer {
  /** The transaction commits, but the worker does not hear of it. */
  readonly isUnknown: boolean;
  /** Its statements run, and then the worker is lost before the commit. */
  readonly isCut?: boolean;
}

export interface MemoryTargetOptions {
  readonly server: MemoryServer;
  /** Settles when this transaction's turn comes. */
  readonly gate: () => Promise<GateAnswer>;
  readonly broken: BrokenRule;
}

const checkpointTable = "dm_meta.task_syncer_checkpoint";

export class MemoryTarget implements Target {
  readonly serverVersion = "10.11.0-MariaDB";
  readonly flavor = "mariadb";
  readonly isTiDB = false;
  readonly task = "task";
  readonly sourceId = "src-1";
  readonly metaSchema = "dm_meta";
  readonly retries = { count: 0, last: "", isUnreachable: false };
  epoch = 0;
  fencedCount = 0;
  readonly #options: MemoryTargetOptions;

  constructor(options: MemoryTargetOptions) {
    this.#options = options;
    const { tables } = options.server;
    if (!tables.has(checkpointTable)) options.server.create(checkpointTable, [["id", "cp_schema", "cp_table"]]);
  }

  metaTable(suffix: string): string {
    return `\`dm_meta\`.\`task_${suffix}\``;
  }
  async takeOver(): Promise<number> {
    this.epoch = ++this.#options.server.epoch;
    return this.epoch;
  }
  async ensure(): Promise<void> {}
  async confirmCommits(): Promise<void> {}

  async confirmAddress(): Promise<void> {}

  queryTable(sql: string): Promise<ResultSet> {
    return this.query(sql);
  }

  readTables<T>(read: (connection: Connection) => Promise<T>): Promise<T> {
    return read(this as unknown as Connection);
  }

  async query(sql: string): Promise<ResultSet> {
    return this.#options.server.read(sql);
  }

  async transaction(statements: readonly string[], options: TransactionOptions = {}): Promise<ExecuteResult[]> {
    const parts =
      this.#options.broken === "oneTransaction"
        ? [statements.filter((statement) => !isCheckpoint(statement)), statements.filter(isCheckpoint)].filter((part) => part.length > 0)
        : [statements];
    let results: ExecuteResult[] = [];
    for (const part of parts) {
      results = await this.#retried(options, (isRepeated) => {
        const answers = (isRepeated ? (options.repeat?.() ?? part) : part).map((sql) => this.#execute(sql));
        if (!isRepeated) options.onResults?.(answers);
        return options.beforeCommit === undefined ? answers : options.beforeCommit().then(() => answers);
      });
    }
    return results;
  }

  /** The body is given no more than replication asks of a connection. */
  transactionWith<T>(body: TransactionBody<T>, options: TransactionOptions = {}): Promise<T> {
    const { server, broken, gate } = this.#options;
    const executeAll = async (statements: readonly string[]) => {
      const results: ExecuteResult[] = [];
      for (const sql of statements) {
        if (broken === "oneTransaction" && isCheckpoint(sql)) await gate();
        results.push(this.#execute(sql));
      }
      return results;
    };
    const connection = { executeAll, query: async (sql: string) => server.select(sql) } as unknown as Connection;
    return this.#retried(options, () => body(connection, () => {}));
  }

  /** Nothing isolates transactions here: the gate must not let one begin while another waits in `run`. */
  async #retried<T>(options: TransactionOptions, run: (isRepeated: boolean) => T | Promise<T>): Promise<T> {
    const { server, gate } = this.#options;
    for (let isRepeated = false; ;) {
      const { isUnknown, isCut = false } = await gate();
      this.#checkEpoch();
      const before = server.state();
      let result: T;
      try {
        result = await run(isRepeated);
        if (isCut) throw dmErrors.databaseInvalidConnection([]);
      } catch (error) {
        server.restore(before);
        throw error instanceof StatementFailure ? codedTargetError(error.cause, error.statement) : codedTargetError(error, "a transaction");
      }
      if (!isUnknown) return result;
      if (options.wasApplied !== undefined) {
        // It only reads the checkpoint row. As on a server, the result is lost with the connection.
        if (await options.wasApplied(this as unknown as Connection)) return undefined as T;
      } else if (options.repeat === undefined) throw dmErrors.databaseInvalidConnection([]);
      else isRepeated = true;
    }
  }

  #execute(sql: string): ExecuteResult {
    return { affectedRows: this.#options.server.execute(sql), insertId: 0n, warnings: 0, info: "" };
  }

  #checkEpoch(): void {
    const { server, broken } = this.#options;
    if ((this.epoch !== 0 && server.epoch === this.epoch) || broken === "fence") return;
    this.fencedCount++;
    throw dmErrors.fenced([this.sourceId, this.epoch, String(server.epoch), "other"]);
  }
  async ddl(): Promise<boolean> {
    throw new Error("this model has no DDL");
  }
  async [Symbol.asyncDispose](): Promise<void> {}
}
