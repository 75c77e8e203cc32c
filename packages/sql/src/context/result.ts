import { encodeUtf8, type Integer, type Row, type SqlType, stringType } from "@skein/expression";

export type StatementResult = OkResult | RowsResult;

export interface OkResult {
  readonly kind: "ok";
  readonly affectedRows: number;
  /** Sent to the client. LAST_INSERT_ID() is set separately, through `SessionFunctions`. */
  readonly insertId?: Integer;
  /** Such as `Rows matched: 1  Changed: 1  Warnings: 0`. */
  readonly info?: string;
}

export interface RowsResult {
  readonly kind: "rows";
  readonly columns: readonly ResultColumn[];
  /** Read once, while the statement's transaction is open. */
  readonly batches: Batches;
  /** After the last batch: what FOUND_ROWS() reports, if that is not the number of rows sent. */
  readonly foundRows?: () => number | undefined;
}

export type Batches = AsyncIterable<readonly Row[]> | Iterable<readonly Row[]>;

export interface ResultColumn {
  readonly name: string;
  readonly type: SqlType;
  readonly origin?: ColumnOrigin | undefined;
}

/** The table column that a result column shows unchanged. */
export interface ColumnOrigin {
  readonly database: string;
  readonly table: string;
  readonly tableAlias: string;
  readonly column: string;
  readonly isNotNull: boolean;
  readonly isPrimaryKey: boolean;
  readonly isAutoIncrement: boolean;
  /** Drivers take TINYINT(1) for a boolean. */
  readonly declaredLength: number | undefined;
}

export const ok: OkResult = { kind: "ok", affectedRows: 0 };

/** A small result whose columns all hold ordinary text. */
export function textResult(names: readonly string[], rows: readonly (readonly string[])[]): RowsResult {
  const columns = names.map((name) => ({ name, type: stringType(1024) }));
  return { kind: "rows", columns, batches: [rows.map((row) => row.map(encodeUtf8))] };
}
