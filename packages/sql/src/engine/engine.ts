/** All that the SQL layer knows about what lies under it. */
import type { SqlType, Value } from "@skein/expression";
import type { ByteString } from "@skein/mysql";
import type { Cluster } from "./cluster.ts";
import type { Storage } from "./storage.ts";

export interface Engine extends AsyncDisposable {
  readonly storage: Storage;
  readonly cluster: Cluster;
  readonly extension: Extension;
}

/** An engine's own tables and statements. */
export interface Extension {
  /** Tables of information_schema, by upper-case name. A name with `$`, such as V$INSTANCE, needs no qualifier. */
  readonly tables: ReadonlyMap<string, EngineTable>;
  /** Asked before the parser; null if the text is not one of the engine's statements. Running one takes the SUPER privilege. */
  statement(text: ByteString): EngineRows | null;
  /** Throws if the database's state forbids a statement to read or write tables. */
  admit?(access: "read" | "write"): void;
}

export interface EngineRows {
  readonly columns: readonly { readonly name: string; readonly type: SqlType }[];
  rows(): Promise<Value[][]>;
}

export interface EngineTable extends EngineRows {
  /** Can be read without the PROCESS privilege. */
  readonly isPublic?: boolean;
}
