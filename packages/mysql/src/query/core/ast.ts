/** The statements of the SQL server as data. `query-ast.ts` says how text is represented. */
import type { ByteString } from "../../core/value.ts";
import type { DdlStatement, OtherStatement, TableName } from "../../ddl/core/ast.ts";
import type {
  ColumnReference,
  Expression,
  Limit,
  OrderItem,
  Query,
  SystemVariable,
  TableReference,
  UserVariable,
  With,
} from "./query-ast.ts";

export type * from "./query-ast.ts";

export interface Assignment {
  readonly column: ColumnReference;
  readonly value: Expression;
}

/** INSERT and REPLACE. `INSERT … SET` is a column list and one row. */
export interface Insert {
  readonly kind: "insert";
  readonly replace: boolean;
  readonly ignore: boolean;
  readonly table: TableName;
  readonly columns: readonly ColumnReference[] | undefined;
  readonly source: { readonly kind: "values"; readonly rows: readonly (readonly Expression[])[] } | Query;
  /** `VALUES (…) AS name (columns)` */
  readonly rowAlias: { readonly name: string; readonly columns: readonly string[] | undefined } | undefined;
  readonly onDuplicate: readonly Assignment[];
}

/** The clauses that choose the rows of an UPDATE or DELETE. */
export interface RowSelection {
  readonly with: With | undefined;
  readonly from: TableReference;
  readonly where: Expression | undefined;
  readonly orderBy: readonly OrderItem[];
  readonly limit: Limit | undefined;
}

export interface Update extends RowSelection {
  readonly kind: "update";
  readonly ignore: boolean;
  readonly assignments: readonly Assignment[];
}

export interface Delete extends RowSelection {
  readonly kind: "delete";
  readonly ignore: boolean;
  /** The tables or aliases of `from` to delete from. */
  readonly targets: readonly TableName[];
}

export interface FileFormat {
  readonly fieldsTerminatedBy: ByteString;
  readonly enclosedBy: ByteString;
  readonly escapedBy: ByteString;
  readonly linesStartingBy: ByteString;
  readonly linesTerminatedBy: ByteString;
}

/** Always LOCAL: the client sends the file. */
export interface LoadData {
  readonly kind: "loadData";
  readonly file: ByteString;
  readonly duplicates: "replace" | "ignore" | undefined;
  readonly table: TableName;
  readonly charset: string | undefined;
  readonly format: FileFormat;
  readonly ignoreLines: number;
  readonly fields: readonly (ColumnReference | UserVariable)[] | undefined;
  readonly assignments: readonly Assignment[];
}

/** A statement about the structure of tables or databases. All text in it is decoded. */
export interface Ddl {
  readonly kind: "ddl";
  readonly statement: Exclude<DdlStatement, OtherStatement>;
}

/** CREATE VIEW and ALTER VIEW. */
export interface CreateView {
  readonly kind: "createView";
  readonly mode: "create" | "replace" | "alter";
  readonly view: TableName;
  readonly columns: readonly string[] | undefined;
  readonly algorithm: "undefined" | "merge" | "temptable";
  readonly definer: AccountReference;
  readonly security: "definer" | "invoker";
  readonly query: Query;
  /** The query without comments, written so that `parseSqlQuery` reads it the same in any session. */
  readonly querySql: string;
}

export interface DropViews {
  readonly kind: "dropViews";
  readonly views: readonly TableName[];
  readonly ifExists: boolean;
}

export type IsolationLevel = "READ-UNCOMMITTED" | "READ-COMMITTED" | "REPEATABLE-READ" | "SERIALIZABLE";

export type TransactionStatement =
  | {
      readonly kind: "begin";
      readonly mode: "optimistic" | "pessimistic" | undefined;
      readonly readOnly: boolean | undefined;
      readonly consistentSnapshot: boolean;
    }
  | { readonly kind: "commit" | "rollback"; readonly chain: boolean }
  | { readonly kind: "savepoint" | "rollbackToSavepoint" | "releaseSavepoint"; readonly name: string }
  /** Without a scope it applies to the next transaction only. */
  | {
      readonly kind: "setTransaction";
      readonly scope: "global" | "session" | undefined;
      readonly isolation: IsolationLevel | undefined;
      readonly readOnly: boolean | undefined;
    };

export type SetItem =
  /** A bare word (`ON`, `utf8mb4`) given to a system variable is a string literal. */
  | { readonly kind: "variable"; readonly variable: UserVariable | SystemVariable; readonly value: Expression }
  /** No charset: DEFAULT. */
  | { readonly kind: "names"; readonly charset: string | undefined; readonly collation: string | undefined }
  | { readonly kind: "characterSet"; readonly charset: string | undefined };

export type SessionStatement =
  | { readonly kind: "set"; readonly items: readonly SetItem[] }
  | { readonly kind: "use"; readonly schema: string }
  /** `SELECT … INTO @a, @b` */
  | { readonly kind: "selectInto"; readonly query: Query; readonly variables: readonly string[] }
  /** `DO a, b` as `SELECT a, b`, whose row is discarded. */
  | { readonly kind: "do"; readonly query: Query }
  | { readonly kind: "prepare"; readonly name: string; readonly source: Expression }
  | { readonly kind: "execute"; readonly name: string; readonly variables: readonly string[] }
  | { readonly kind: "deallocate"; readonly name: string }
  | { readonly kind: "lockTables"; readonly locks: readonly { readonly table: TableName; readonly mode: "read" | "write" }[] }
  | { readonly kind: "unlockTables" }
  | { readonly kind: "flush"; readonly what: "privileges" | "tables" | "tablesWithReadLock" }
  | { readonly kind: "kill"; readonly queryOnly: boolean; readonly id: Expression };

export interface Account {
  readonly user: string;
  /** Lower case; `%` if not given. */
  readonly host: string;
}

export type AccountReference = Account | "currentUser";

export interface UserSpec {
  readonly account: AccountReference;
  readonly plugin?: string;
  readonly password?: ByteString;
  /** `IDENTIFIED WITH plugin AS 'hash'` */
  readonly hash?: ByteString;
}

export interface UserOptions {
  readonly users: readonly UserSpec[];
  /** REQUIRE SSL or REQUIRE NONE. */
  readonly requireTls: boolean | undefined;
  readonly locked: boolean | undefined;
}

/** No schema: the current one. */
export type GrantLevel =
  | { readonly kind: "global" }
  | { readonly kind: "schema"; readonly schema: string | undefined }
  | { readonly kind: "table"; readonly table: TableName };

export type AccountStatement =
  | ({ readonly kind: "createUser"; readonly ifNotExists: boolean } & UserOptions)
  /** Also SET PASSWORD. */
  | ({ readonly kind: "alterUser"; readonly ifExists: boolean } & UserOptions)
  | { readonly kind: "renameUser"; readonly pairs: readonly { readonly from: AccountReference; readonly to: AccountReference }[] }
  | { readonly kind: "dropUser"; readonly accounts: readonly AccountReference[]; readonly ifExists: boolean }
  | {
      readonly kind: "grant" | "revoke";
      /** Upper case and not validated: `ALL`, `SELECT`, `CREATE VIEW`. WITH GRANT OPTION adds `GRANT OPTION`. */
      readonly privileges: readonly string[];
      readonly level: GrantLevel;
      readonly accounts: readonly AccountReference[];
    }
  | { readonly kind: "revokeAll"; readonly accounts: readonly AccountReference[] };

export type ShowSubject =
  | { readonly what: "databases" | "charsets" | "collations" | "engines" | "plugins" | "privileges" | "masterStatus" | "replicaStatus" }
  | { readonly what: "procedureStatus" | "functionStatus" }
  | { readonly what: "tables" | "tableStatus" | "triggers" | "events"; readonly schema: string | undefined }
  | { readonly what: "columns" | "indexes" | "createTable" | "createView"; readonly table: TableName }
  | { readonly what: "createDatabase"; readonly schema: string; readonly ifNotExists: boolean }
  | { readonly what: "variables" | "status"; readonly scope: "global" | "session" }
  | { readonly what: "warnings" | "errors"; readonly limit: Limit | undefined }
  | { readonly what: "processlist" }
  | { readonly what: "grants" | "createUser"; readonly account: AccountReference };

/** DESCRIBE is SHOW COLUMNS. FULL, LIKE and WHERE are set only where MySQL accepts them. */
export type Show = ShowSubject & {
  readonly kind: "show";
  readonly full: boolean;
  readonly like: ByteString | undefined;
  readonly where: Expression | undefined;
};

export type Admin = { readonly kind: "admin" } & (
  | { readonly action: "checkTable" | "checksumTable"; readonly tables: readonly TableName[] }
  /** `ranges`: handles from `start` up to, but not including, `end`. */
  | {
      readonly action: "checkIndex";
      readonly table: TableName;
      readonly index: string;
      readonly ranges: readonly { readonly start: bigint; readonly end: bigint }[];
    }
  | { readonly action: "recoverIndex" | "cleanupIndex"; readonly table: TableName; readonly index: string }
  | { readonly action: "showDdlJobs"; readonly count: number | undefined; readonly where: Expression | undefined }
  | { readonly action: "cancelDdlJobs"; readonly ids: readonly number[] }
);

export interface MaintainTables {
  readonly kind: "maintainTables";
  readonly action: "ANALYZE" | "CHECK" | "OPTIMIZE";
  readonly tables: readonly TableName[];
}

export interface Explain {
  readonly kind: "explain";
  readonly analyze: boolean;
  readonly statement: Query | Insert | Update | Delete;
}

export type Statement =
  | Query
  | Insert
  | Update
  | Delete
  | LoadData
  | Ddl
  | CreateView
  | DropViews
  | TransactionStatement
  | SessionStatement
  | AccountStatement
  | Show
  | Admin
  | MaintainTables
  | Explain;

export interface ParsedStatement {
  readonly statement: Statement;
  readonly parameterCount: number;
  /** The statement as written, without the semicolon. */
  readonly text: ByteString;
  /** Whether the text holds no further statement. */
  readonly last: boolean;
  /** Clauses that cannot change a result and are not in the tree, such as `LOW_PRIORITY`. Each deserves a warning. */
  readonly ignored: readonly string[];
  /** Where the rest of the text starts. */
  readonly end: number;
  /** From the hint MAX_EXECUTION_TIME. */
  readonly executionMsMax?: number;
}
