import { define } from "@skein/base";
import { hex } from "./core/keys.ts";

/** The key-value client's errors, codes 73001–73030. */
export const kvErrors = {
  timedOut: define({
    code: 73001,
    class: "kvclient",
    scope: "internal",
    level: "high",
    message: (what: string, waitedMs: number, tries: number) => `${what} timed out after ${waitedMs} ms and ${tries} tries`,
    workaround: "Check that the stores are running and reachable, then try again.",
  }),
  resultUndetermined: define({
    code: 73002,
    class: "kvclient",
    scope: "internal",
    level: "high",
    message: (startTs: bigint) => `it is not known whether the transaction ${startTs} was committed`,
    workaround: "Check whether its writes are visible before you retry.",
  }),
  writeConflict: define({
    code: 73003,
    class: "kvclient",
    scope: "internal",
    level: "low",
    message: (key: Uint8Array, startTs: bigint, conflictTs: bigint) =>
      conflictTs === startTs
        ? `this transaction (${startTs}) was rolled back at ${hex(key)} by another that met its locks`
        : `another transaction (${conflictTs}) changed ${hex(key)} after this one (${startTs}) began`,
    workaround: "Retry the transaction.",
  }),
  alreadyExists: define({
    code: 73004,
    class: "kvclient",
    scope: "internal",
    level: "low",
    message: (key: Uint8Array) => `the key ${hex(key)} exists already`,
    workaround: "Please use another key, or put instead of insert.",
  }),
  deadlock: define({
    code: 73005,
    class: "kvclient",
    scope: "internal",
    level: "low",
    message: (key: Uint8Array, lockTs: bigint) => `waiting for ${hex(key)}, which transaction ${lockTs} holds, would deadlock`,
    workaround: "Please roll the transaction back and retry it.",
  }),
  lockWaitTimedOut: define({
    code: 73006,
    class: "kvclient",
    scope: "internal",
    level: "low",
    message: (key: Uint8Array, lockTs: bigint) => `the lock on ${hex(key)} of transaction ${lockTs} was not released in time`,
    workaround: "Retry later, or allow a longer wait.",
  }),
  transactionOver: define({
    code: 73007,
    class: "kvclient",
    scope: "internal",
    level: "low",
    message: (startTs: bigint) => `transaction ${startTs} has already been committed or rolled back`,
    workaround: "Please begin a new transaction.",
  }),
  transactionLost: define({
    code: 73008,
    class: "kvclient",
    scope: "internal",
    level: "medium",
    message: (startTs: bigint, why: string) => `transaction ${startTs} was rolled back by others: ${why}`,
    workaround: "Retry the transaction, and keep it short.",
  }),
  tooLarge: define({
    code: 73009,
    class: "kvclient",
    scope: "internal",
    level: "low",
    message: (what: string, size: number, sizeMax: number) => `${what} has ${size}, more than ${sizeMax}`,
    workaround: "Please split the work into smaller transactions.",
  }),
  refused: define({
    code: 73010,
    class: "kvclient",
    scope: "internal",
    level: "medium",
    message: (what: string, text: string) => `the store refused ${what}: ${text}`,
    workaround: "See the store's log for details.",
  }),
  closed: define({
    code: 73012,
    class: "kvclient",
    scope: "internal",
    level: "low",
    message: () => "the key-value client is closed",
    workaround: "Please open a new client.",
  }),
  tooOld: define({
    code: 73013,
    class: "kvclient",
    scope: "internal",
    level: "low",
    message: (timestamp: bigint, safePoint: bigint) =>
      `${timestamp} is older than the safe point ${safePoint}: its versions may have been garbage collected`,
    workaround: "Read at a newer timestamp, or keep old versions for longer.",
  }),
  writeUndetermined: define({
    code: 73014,
    class: "kvclient",
    scope: "internal",
    level: "high",
    message: (what: string) => `it is not known whether ${what} was done`,
    workaround: "Read the keys before you retry.",
  }),
  commitTooLate: define({
    code: 73015,
    class: "kvclient",
    scope: "internal",
    level: "low",
    message: (startTs: bigint) => `transaction ${startTs} missed its deadline and was rolled back`,
    workaround: "Retry the transaction.",
  }),
};
