/**
 * Expressions and queries as data. The parser reads bytes: string literals stay `ByteString`s, because they may hold
 * binary data. Everything typed `string` (names, aliases, labels) is decoded text, in the case it was written in.
 */
import type { ByteString } from "../../core/value.ts";
import type { TableName, TypeSpec } from "../../ddl/core/ast.ts";

export interface Literal {
  readonly kind: "literal";
  readonly type: "null" | "boolean" | "integer" | "decimal" | "double" | "string" | "hex" | "bit" | "date" | "time" | "timestamp";
  /** Numbers as written, of any size, with `-` if negated; `1` or `0` for a boolean; the bytes for the rest. */
  readonly value: ByteString;
  /** From an introducer such as `_binary` or `N`, in lower case. The type is then `string`. */
  readonly charset?: string;
}

/** `?`, counted from 0 in the order of the text. */
export interface Parameter {
  readonly kind: "parameter";
  readonly index: number;
}

export interface ColumnReference {
  readonly kind: "column";
  readonly schema?: string;
  readonly table?: string;
  readonly name: string;
}

/** Names of variables are in lower case. */
export interface UserVariable {
  readonly kind: "userVariable";
  readonly name: string;
}

export interface SystemVariable {
  readonly kind: "systemVariable";
  readonly scope: "global" | "session" | undefined;
  readonly name: string;
}

export type Comparison = "=" | "<=>" | "<>" | "<" | "<=" | ">" | ">=";

/** Negated forms (`NOT IN`, `IS NOT NULL` …) are `not` around the plain form. */
export type Operator =
  | Comparison
  | ("+" | "-" | "*" | "/" | "div" | "%" | "&" | "|" | "^" | "<<" | ">>" | "xor" | "regexp")
  | ("not" | "negate" | "~" | "isNull" | "isTrue" | "isFalse")
  /** Two or more operands. */
  | ("and" | "or")
  /** Value, low, high. */
  | "between"
  /** The value, then the list. */
  | "in"
  /** Value, pattern and, if given, the escape character. */
  | "like";

export interface Operation {
  readonly kind: "operation";
  readonly operator: Operator;
  readonly args: readonly Expression[];
}

/**
 * A scalar, aggregate or window function. Special syntax becomes plain arguments; keywords become lower-case strings:
 *
 * written                                          | call
 * -------------------------------------------------|----------------------------------------------
 * `COUNT(*)`, `CURRENT_DATE`                       | count(), current_date()
 * `d + INTERVAL n DAY`, ADDDATE, TIMESTAMPADD      | date_add(d, n, 'day'); likewise date_sub
 * `EXTRACT(DAY FROM d)`, `TIMESTAMPDIFF(DAY, a, b)`| extract('day', d), timestampdiff('day', a, b)
 * `TRIM(BOTH x FROM s)`, LEADING, TRAILING         | trim(s, x), ltrim(s, x), rtrim(s, x)
 * `POSITION(a IN b)`, `SUBSTRING(s FROM a FOR b)`  | locate(a, b), substring(s, a, b)
 * `c->p`, `c->>p`, `v MEMBER OF (j)`               | json_extract(c, p), json_unquote(…), json_memberof(v, j)
 */
export interface Call {
  readonly kind: "call";
  /** Lower case. */
  readonly name: string;
  readonly args: readonly Expression[];
  /** Only on AVG, COUNT, GROUP_CONCAT, MAX, MIN and SUM. */
  readonly distinct?: true;
  /** Only on GROUP_CONCAT. */
  readonly orderBy?: readonly OrderItem[];
  /** Only on GROUP_CONCAT. */
  readonly separator?: ByteString;
  readonly over?: Window;
}

export interface Case {
  readonly kind: "case";
  readonly operand: Expression | undefined;
  readonly branches: readonly { readonly when: Expression; readonly result: Expression }[];
  readonly otherwise: Expression | undefined;
}

/** CAST, CONVERT and `BINARY x`. SIGNED and UNSIGNED are `bigint`; `USING charset` is `char` with that charset. */
export interface Cast {
  readonly kind: "cast";
  readonly operand: Expression;
  readonly type: TypeSpec;
}

export type Expression =
  | Literal
  | Parameter
  | ColumnReference
  | UserVariable
  | SystemVariable
  | Operation
  | Call
  | Case
  | Cast
  | { readonly kind: "collate"; readonly operand: Expression; readonly collation: string }
  | { readonly kind: "row"; readonly items: readonly Expression[] }
  /** `@name := value` */
  | { readonly kind: "assignVariable"; readonly name: string; readonly value: Expression }
  /** `DEFAULT(column)`. Without a column only as a whole value of INSERT, UPDATE or SET. */
  | { readonly kind: "default"; readonly column: ColumnReference | undefined }
  /** `VALUES(column)` in ON DUPLICATE KEY UPDATE. */
  | { readonly kind: "insertedValue"; readonly column: ColumnReference }
  | { readonly kind: "subquery"; readonly query: Query }
  | { readonly kind: "exists"; readonly query: Query }
  /** `x > ALL (query)`. `x IN (query)` is `x = ANY (query)`. */
  | {
      readonly kind: "quantified";
      readonly operand: Expression;
      readonly operator: Comparison;
      readonly quantifier: "any" | "all";
      readonly query: Query;
    };

export interface OrderItem {
  readonly expression: Expression;
  readonly descending: boolean;
}

export type FrameBound =
  | { readonly kind: "unboundedPreceding" | "currentRow" | "unboundedFollowing" }
  | { readonly kind: "preceding" | "following"; readonly offset: Expression; readonly intervalUnit?: Literal };

export interface Frame {
  readonly unit: "rows" | "range";
  readonly start: FrameBound;
  readonly end: FrameBound;
}

export interface Window {
  /** The named window that this one uses or extends. */
  readonly base: string | undefined;
  readonly partitionBy: readonly Expression[];
  readonly orderBy: readonly OrderItem[];
  readonly frame: Frame | undefined;
}

export interface IndexHint {
  readonly kind: "use" | "force" | "ignore";
  readonly indexes: readonly string[];
}

export interface NamedTable {
  readonly kind: "table";
  readonly table: TableName;
  readonly alias: string | undefined;
  readonly indexHints: readonly IndexHint[];
}

export interface DerivedTable {
  readonly kind: "derived";
  readonly lateral?: boolean;
  readonly query: Query;
  readonly alias: string;
  readonly columns: readonly string[] | undefined;
}

export interface JsonTable {
  readonly kind: "jsonTable";
  readonly document: Expression;
  readonly path: ByteString;
  readonly columns: readonly JsonTableColumn[];
  readonly alias: string;
}

export type JsonTableColumn =
  | { readonly kind: "ordinality"; readonly name: string }
  | { readonly kind: "value" | "exists"; readonly name: string; readonly type: TypeSpec; readonly path: ByteString };

/** A comma and CROSS JOIN are inner joins. */
export interface Join {
  readonly kind: "join";
  readonly type: "inner" | "left" | "right";
  readonly left: TableReference;
  readonly right: TableReference;
  readonly on?: Expression;
  readonly using?: readonly string[];
  readonly natural?: true;
  readonly straight?: true;
}

export type TableReference = NamedTable | DerivedTable | JsonTable | Join;

export type SelectItem =
  | { readonly kind: "star"; readonly schema?: string; readonly table?: string }
  /** `label`: the name that MySQL gives the result column when there is no alias. */
  | { readonly kind: "expression"; readonly expression: Expression; readonly alias: string | undefined; readonly label: string };

export interface Select {
  readonly kind: "select";
  readonly distinct: boolean;
  readonly straightJoin: boolean;
  /** SQL_CALC_FOUND_ROWS. */
  readonly countsAllRows?: boolean;
  readonly items: readonly SelectItem[];
  /** Undefined for `FROM DUAL` too. */
  readonly from: TableReference | undefined;
  readonly where: Expression | undefined;
  readonly groupBy: readonly Expression[];
  readonly rollup: boolean;
  readonly having: Expression | undefined;
  readonly windows: readonly { readonly name: string; readonly window: Window }[];
}

export interface SetOperation {
  readonly kind: "setOperation";
  readonly operator: "union" | "intersect" | "except";
  readonly all: boolean;
  readonly left: QueryBody;
  readonly right: QueryBody;
}

/** A nested `Query` stood in parentheses with clauses of its own. */
export type QueryBody = Select | SetOperation | Query;

export interface CommonTable {
  readonly name: string;
  readonly columns: readonly string[] | undefined;
  readonly query: Query;
}

export interface With {
  readonly recursive: boolean;
  readonly tables: readonly CommonTable[];
}

export interface Limit {
  readonly count: Literal | Parameter;
  readonly offset: Literal | Parameter | undefined;
  /** Copied from the first SELECT of its query. */
  readonly countsAllRows?: boolean;
}

export interface Locking {
  readonly mode: "update" | "share";
  readonly wait: "wait" | "nowait" | "skipLocked";
  /** `OF t1, t2`; empty for all tables. */
  readonly tables: readonly TableName[];
}

export interface Query {
  readonly kind: "query";
  readonly with: With | undefined;
  readonly body: QueryBody;
  readonly orderBy: readonly OrderItem[];
  readonly limit: Limit | undefined;
  readonly locking: Locking | undefined;
}
