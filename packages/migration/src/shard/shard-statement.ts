/** One logged statement of a task with `shard-mode`, as the classes that work on its parts see it. */

import { isCodedError } from "@skein/base";
import type { DdlStatement, QueryEvent, StatementOutline } from "@skein/mysql";
import type { DdlHandlerOptions, DdlOutcome } from "../sync/ddl/ddl-options.ts";
import type { DdlSteps } from "../sync/ddl/ddl-steps.ts";
import type { RebuiltDdl } from "../sync/ddl/rebuilt/rebuilt-ddl.ts";
import type { SchemaCharsets } from "../sync/ddl/schema-charsets.ts";
import type { TimeZones } from "../sync/ddl/time-zones.ts";
import type { EventPlace } from "../sync/log/core/log-order.ts";
import type { StatementPlace, TableRef } from "./core/group.ts";
import type { Part } from "./core/parts.ts";
import type { SourceShards } from "./source-shards.ts";

export interface ShardDdlOptions extends DdlHandlerOptions {
  readonly shards: SourceShards;
  readonly steps: DdlSteps;
  readonly rebuilt: RebuiltDdl;
  readonly zones: TimeZones;
  readonly charsets: SchemaCharsets;
}

/** A logged statement, with the ways of a task without shards to read and replicate it. */
export interface LoggedStatement {
  readonly event: QueryEvent;
  readonly place: EventPlace;
  readonly outline: StatementOutline | null;
  /** Its own text, or that of an instruction. */
  readonly parse: (sql?: string) => readonly DdlStatement[];
  readonly watchTools: () => Promise<DdlOutcome>;
  readonly replicate: () => Promise<DdlOutcome>;
  readonly signal: AbortSignal;
}

export type TablePart = Extract<Part, { readonly table: TableRef }>;

/** One part on its way. */
export interface Turn {
  readonly place: StatementPlace;
  readonly isSkipped: boolean;
  /** It is the whole statement, as it was logged. */
  readonly isWhole: boolean;
}

/** For text that cannot be parsed, tracked or translated. */
export function orElse<T>(fallback: T, work: () => T): T {
  try {
    return work();
  } catch (error) {
    if (isCodedError(error)) return fallback;
    throw error;
  }
}
