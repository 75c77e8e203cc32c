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
  /** Tables of information_schema, by upper-case name. Reading them takes the PROCESS privilege. */
  readonly tables: ReadonlyMap<string, EngineRows>;
  /** Asked about text that the parser refuses; null if the engine does not know it either. Running it takes the SUPER privilege. */
  statement(text: ByteString): EngineRows | null;
}

export interface EngineRows {
  readonly columns: readonly { readonly name: string; readonly type: SqlType }[];
  rows(): Promise<Value[][]>;
}
