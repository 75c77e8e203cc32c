/**
 * An in-memory source logged by two servers, each with its own files, offsets and events. Transactions commit, roll back fully or partly,
 * or are prepared and finished later. `history` holds the table contents after each one.
 */
import type { Random } from "@skein/base";
import {
  type BinlogEvent,
  columnType,
  MariadbGtidSet,
  type Position,
  parseCreateTable,
  type QueryEvent,
  type Row,
  type RowsEvent,
  type TableDefinition,
  type TableMap,
} from "@skein/mysql";

export type Action = "insert" | "update" | "delete";

/** `t` has a key and a unique column, `k` has neither. */
export interface Change<Table extends string = "t" | "k"> {
  readonly table: Table;
  readonly action: Action;
  readonly rows: readonly Row[];
}

type Step<Table extends string = "t" | "k"> = Change<Table> | { readonly sql: string };
type End = "commit" | "rollback" | { readonly prepare: string } | { readonly sql: string };

interface LoggedTransaction<Table extends string = "t" | "k"> {
  readonly steps: readonly Step<Table>[];
  readonly end: End;
}

interface Prepared {
  readonly xid: string;
  readonly rows: readonly Change[];
  /** It finishes once the binlog holds this many transactions. */
  readonly after: number;
}

export interface Contents {
  readonly t: readonly Row[];
  readonly k: readonly Row[];
}

/** Rows events of the source in memory hold their rows as they are. */
export type MemoryRowsEvent = RowsEvent & { readonly rows: readonly Row[] };

/** Of `t`, in this engine, and of `k`. */
export function memoryDefinitions(engine: string): TableDefinition[] {
  return [
    `CREATE TABLE t (id INT NOT NULL, u INT, n INT, PRIMARY KEY (id), UNIQUE KEY (u)) ENGINE = ${engine}`,
    "CREATE TABLE k (a INT, b INT)",
  ].map((sql) => parseCreateTable(sql, { flavor: "mariadb", schema: "s" }));
}

/** Sorted, each as `1,NULL,2`. */
export function rowTexts(rows: readonly Row[]): string[] {
  return rows.map((row) => row.map((value) => String(value ?? "NULL")).join()).sort();
}

export class MemorySource {
  readonly #random: Random;
  readonly #t = new Map<number, Row>();
  #k: Row[] = [];
  readonly #log: LoggedTransaction[] = [];
  readonly history: Contents[] = [{ t: [], k: [] }];
  readonly #prepared: Prepared[] = [];
  #serial = 0;

  constructor(random: Random, count: number) {
    this.#random = random;
    while (this.#log.length < count) this.#add();
    for (let one = this.#prepared[0]; one !== undefined; one = this.#prepared[0]) this.#endPrepared(one);
  }

  get length(): number {
    return this.#log.length;
  }

  /** What the clients did, so that a real server can do the same. */
  get transactions(): readonly LoggedTransaction[] {
    return this.#log;
  }

  #push(steps: readonly Step[], end: End): void {
    this.#log.push({ steps, end });
    this.history.push({ t: [...this.#t.values()], k: this.#k });
  }

  #add(): void {
    const due = this.#prepared.find(({ after }) => after <= this.#log.length);
    if (due !== undefined) return this.#endPrepared(due);
    if (this.#random.chance(0.08)) return this.#prepare();
    const before = { t: new Map(this.#t), k: this.#k };
    const restore = (state: typeof before) => {
      this.#t.clear();
      for (const [id, row] of state.t) this.#t.set(id, row);
      this.#k = state.k;
    };
    const steps: Step[] = [];
    const addChanges = () => {
      for (let n = this.#random.between(1, 6); n > 0; n--) {
        const change = this.#change();
        if (change !== null) steps.push(change);
      }
    };
    addChanges();
    // MariaDB logs no savepoint that precedes all changes: what is undone there becomes a rolled back transaction of its own.
    if (steps.length > 0 && this.#random.chance(0.15)) {
      const saved = { t: new Map(this.#t), k: this.#k };
      steps.push({ sql: "SAVEPOINT `s`" });
      addChanges();
      steps.push({ sql: "ROLLBACK TO `s`" });
      restore(saved);
      addChanges();
    }
    if (steps.length === 0) return;
    const isRolledBack = this.#random.chance(0.1);
    if (isRolledBack) restore(before);
    this.#push(steps, isRolledBack ? "rollback" : "commit");
  }

  /** Rows of its own, as the locks of a prepared transaction would have it. */
  #prepare(): void {
    const id = 1000 + this.#serial++;
    const rows: Change[] = [
      { table: "t", action: "insert", rows: [[id, null, 1]] },
      { table: "k", action: "insert", rows: [[id, 1]] },
    ];
    const xid = `X'${id}',X'',1`;
    this.#push(rows, { prepare: xid });
    this.#prepared.push({ xid, rows, after: this.#log.length + this.#random.between(0, 12) });
  }

  #endPrepared(one: Prepared): void {
    this.#prepared.splice(this.#prepared.indexOf(one), 1);
    const isCommitted = this.#random.chance(0.6);
    if (isCommitted) {
      const [t, k] = one.rows as readonly [Change, Change];
      this.#t.set(t.rows[0]?.[0] as number, t.rows[0] as Row);
      this.#k = [...this.#k, k.rows[0] as Row];
    }
    this.#push([], { sql: `XA ${isCommitted ? "COMMIT" : "ROLLBACK"} ${one.xid}` });
  }

  #change(): Change | null {
    const random = this.#random;
    const t = this.#t;
    const id = random.below(12);
    const before = t.get(id);
    const isFree = (u: number | null, own: number) => u === null || ![...t.values()].some((row) => row[1] === u && row[0] !== own);
    const u = random.chance(0.3) ? null : random.below(14);
    switch (random.below(8)) {
      case 0:
      case 1:
      case 2: {
        if (before !== undefined || !isFree(u, id)) return null;
        const row: Row = [id, u, random.below(9)];
        t.set(id, row);
        return { table: "t", action: "insert", rows: [row] };
      }
      case 3:
      case 4: {
        const to = random.chance(0.3) ? random.below(12) : id;
        if (before === undefined || (to !== id && t.has(to)) || !isFree(u, id)) return null;
        const after: Row = [to, u, random.below(9)];
        if (after.join() === before.join()) return null; // servers log only rows that changed
        t.delete(id);
        t.set(to, after);
        return { table: "t", action: "update", rows: [before, after] };
      }
      case 5:
        if (before === undefined) return null;
        t.delete(id);
        return { table: "t", action: "delete", rows: [before] };
      case 6: {
        const rows = Array.from({ length: random.between(1, 3) }, (): Row => [random.below(3), random.below(3)]);
        this.#k = [...this.#k, ...rows];
        return { table: "k", action: "insert", rows };
      }
      default: {
        const rows = this.#k.slice(0, random.between(1, 2));
        if (rows.length === 0) return null;
        this.#k = this.#k.slice(rows.length);
        return { table: "k", action: "delete", rows };
      }
    }
  }

  /** One server's version of the binlog. */
  on(server: MemoryServerLog): MemoryLog {
    return new MemoryLog(this.#log, server);
  }
}

export interface MemoryServerLog {
  readonly file: string;
  /** Each row is an event of its own. */
  readonly isSplit: boolean;
  /** Events of a compressed transaction are all at its place. */
  readonly isCompressed: boolean;
  readonly random: Random;
}

const integer = { type: columnType.long, meta: 0, name: null, unsigned: null, collation: null, members: null, visible: null };
const mapOf = (table: string, ...nullables: boolean[]): TableMap => ({
  tableId: 1,
  schema: "s",
  table,
  columns: nullables.map((nullable) => ({ ...integer, nullable })),
  primaryKey: null,
  fingerprint: table,
});
const keylessMap = mapOf("k", true, true);

/** Every table but `k` has a key and two more numbers. */
export class MemoryLog {
  /** By transaction. */
  readonly transactions: BinlogEvent[][] = [];
  /** The log's end after so many transactions. */
  readonly ends: Position[];

  constructor(log: readonly LoggedTransaction<string>[], { file, isSplit, isCompressed, random }: MemoryServerLog) {
    let offset = 4;
    const setAfter = (count: number) => (count === 0 ? new MariadbGtidSet() : new MariadbGtidSet().add(`0-1-${count}`));
    this.ends = [{ file, offset, gtidSet: setAfter(0) }];
    for (const [index, { steps, end }] of log.entries()) {
      const gtid = `0-1-${index + 1}`;
      const events: BinlogEvent[] = [];
      const add = (event: object, endsTransaction = false) => {
        const startOffset = offset;
        offset += random.between(1000, 4_000_000); // so that runs go past horizons
        const facts = { timestamp: 0, serverId: 1, sizeBytes: 10, startOffset, endsTransaction };
        events.push({ ...event, ...facts, end: { file, offset, gtidSet: setAfter(index + (endsTransaction ? 1 : 0)) } } as BinlogEvent);
      };
      const query = (role: QueryEvent["role"], sql: string, isEnd = false) => add({ kind: "query", role, sql }, isEnd);
      add({ kind: "gtid", gtid, originalCommitTimestampUs: null });
      for (const step of steps) {
        if ("sql" in step) {
          query("savepoint", step.sql);
          continue;
        }
        const { table, action, rows } = step;
        const map = table === "k" ? keylessMap : mapOf(table, false, true, true);
        const images = { rowBytes: Buffer.alloc(0), beforeColumns: null, afterColumns: null };
        for (const some of isSplit && action !== "update" ? rows.map((row) => [row]) : [rows])
          add({ kind: "rows", table: map, action, rows: some, foreignKeyChecks: true, ...images });
      }
      if (end === "commit") add({ kind: "xid", xid: 1n }, true);
      else if (end === "rollback") query("rollback", "ROLLBACK", true);
      else if ("prepare" in end) {
        query("xa", `XA END ${end.prepare}`);
        add({ kind: "xaPrepare", xid: end.prepare, onePhase: false }, true);
      } else query("xa", end.sql, true);
      const startOffset = events[0]?.startOffset as number;
      const isInPayload = ({ kind }: BinlogEvent) => isCompressed && kind !== "gtid";
      this.transactions.push(
        events.map((event) => (isInPayload(event) ? { ...event, startOffset, end: { ...event.end, offset } } : event)),
      );
      this.ends.push({ file, offset, gtidSet: setAfter(index + 1) });
    }
  }
}
