/**
 * The server id of a task's stream from its source. A source takes two streams with one id for one replica, and ends the older.
 *
 * I1 No two tasks of a source have the same id.
 * I2 No stream takes the id of the source or of one of its replicas.
 * I3 A task keeps its id, wherever it runs, unless I1 or I2 forbid it.
 */
import type { CodedError } from "@skein/base";

export const streamIds = { first: 429_496_729, count: 100_000 } as const;

export interface StreamIdFacts {
  /** The id that this task used last. */
  readonly own: number | null;
  /** `server-id` of the source's configuration, 0 when there is none: the first task takes it. */
  readonly configured: number;
  /** Those of the source's other tasks. */
  readonly others: ReadonlySet<number>;
  /** The ids of the source and all its replicas, except for streams like ours. */
  readonly strangers: ReadonlySet<number>;
  /** Those of streams such as ours that the source lists: this task's last one, or another cluster's. */
  readonly listed: ReadonlySet<number>;
  /** In [0, 1): where in the range the search begins. */
  readonly draw: number;
}

/** Sources report a duplicate server id with this text, under varying error numbers. */
export function isIdTaken(error: CodedError): boolean {
  return error.message.includes("same server_uuid/server_id");
}

/** Null when the whole range is taken. */
export function chooseStreamId({ own, configured, others, strangers, listed, draw }: StreamIdFacts): number | null {
  if (own !== null && !others.has(own) && !strangers.has(own)) return own;
  const isFree = (id: number) => !others.has(id) && !strangers.has(id) && !listed.has(id);
  if (configured !== 0 && isFree(configured)) return configured;
  const from = Math.floor(draw * streamIds.count);
  for (let step = 0; step < streamIds.count; step++) {
    const id = streamIds.first + ((from + step) % streamIds.count);
    if (isFree(id)) return id;
  }
  return null;
}
