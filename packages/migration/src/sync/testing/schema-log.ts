/** The binlog of a `SchemaServer`. Rows are bytes without column names, so only the right structure reads them right. */
import {
  type BinlogEvent,
  columnType,
  type EventFacts,
  MariadbGtidSet,
  type Position,
  type QueryEvent,
  type RowsEvent,
} from "@skein/mysql";
import { isEnum, type NamedRow, type Shape } from "./schema-server.ts";

type Unplaced<T> = T extends BinlogEvent ? Omit<T, keyof EventFacts> : never;

const session = {
  schema: "",
  errorCode: 0,
  executionSeconds: 0,
  threadId: 1,
  sqlMode: 0n,
  clientCollation: null,
  connectionCollation: null,
  serverCollation: null,
  defaultCollations: [],
  timeZone: null,
  timeLocale: 0,
  foreignKeyChecks: true,
  uniqueChecks: true,
  checkConstraintChecks: true,
  autoIncrement: null,
  insertId: null,
  microseconds: 0,
  explicitDefaultsForTimestamp: true,
} satisfies Partial<QueryEvent>;

export class SchemaLog {
  readonly transactions: BinlogEvent[][] = [];
  readonly start: Position = { file: "bin.000001", offset: 4, gtidSet: new MariadbGtidSet() };
  end = this.start;

  /** How many transactions are complete there. */
  countAt({ offset }: Position): number {
    return this.transactions.filter((events) => events.every(({ end }) => end.offset <= offset)).length;
  }

  addStatement(sql: string): void {
    this.#add({ ...session, kind: "query", role: "statement", sql, sqlBytes: Buffer.from(sql) });
  }

  addRows(name: string, { columns }: Shape, action: RowsEvent["action"], images: readonly NamedRow[]): void {
    const [schema = "", table = ""] = name.split(".");
    const mapped = columns.map((column) => ({
      ...(isEnum(column) ? { type: columnType.enum, meta: 1 } : { type: columnType.long, meta: 0 }),
      nullable: column.name !== "id",
      name: null,
      unsigned: null,
      collation: null,
      members: null,
      visible: null,
    }));
    const all = Uint8Array.of(2 ** columns.length - 1);
    const encode = (row: NamedRow) => [
      columns.reduce((nulls, column, at) => nulls | (row[column.name] === "NULL" ? 1 << at : 0), 0),
      ...columns.flatMap((column) => {
        const value = Number(row[column.name]);
        return Number.isNaN(value) ? [] : isEnum(column) ? [value] : [value & 255, value >> 8, 0, 0];
      }),
    ];
    this.#add(
      {
        kind: "rows",
        action,
        table: { tableId: 1, schema, table, columns: mapped, primaryKey: null, fingerprint: JSON.stringify(mapped) },
        endsStatement: true,
        foreignKeyChecks: true,
        uniqueChecks: true,
        beforeColumns: action === "insert" ? null : all,
        afterColumns: action === "delete" ? null : all,
        isPartial: false,
        omittedColumns: "unchanged",
        rowBytes: Buffer.from(images.flatMap(encode)),
      },
      { kind: "xid", xid: 1n },
    );
  }

  #add(...body: Unplaced<BinlogEvent>[]): void {
    const gtid = `0-1-${this.transactions.length + 1}`;
    const events = [{ kind: "gtid", gtid, originalCommitTimestampUs: null }, ...body].map((event, at) => {
      const { file, offset, gtidSet } = this.end;
      const endsTransaction = at === body.length;
      this.end = { file, offset: offset + 100, gtidSet: endsTransaction ? new MariadbGtidSet().add(gtid) : gtidSet };
      return { ...event, timestamp: 1, serverId: 1, sizeBytes: 100, startOffset: offset, end: this.end, endsTransaction } as BinlogEvent;
    });
    this.transactions.push(events);
  }
}
