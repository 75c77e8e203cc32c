/**
 * Every coded error of migration. Scripts and alert rules depend on the codes, classes, scopes and levels, so a code is never
 * reused. `docs/errors.md` is generated from this table.
 */

import { type CodedError, isCodedError } from "@skein/base";
import { binlogErrors, MysqlConnectionError, MysqlServerError } from "@skein/mysql/errors";
import { commonErrors } from "./errors/common.ts";
import { comparisonErrors } from "./errors/comparison.ts";
import { configErrors } from "./errors/config.ts";
import { type Handling, usualHandling } from "./errors/error-class.ts";
import { findingErrors } from "./errors/findings.ts";
import { liveErrors } from "./errors/live.ts";
import { masterErrors } from "./errors/master.ts";
import { relayErrors } from "./errors/relay.ts";
import { schedulerErrors } from "./errors/scheduler.ts";
import { shardErrors } from "./errors/shard.ts";
import { unitErrors } from "./errors/unit.ts";
import { workerErrors } from "./errors/worker.ts";

export const dmErrors = {
  ...commonErrors,
  ...comparisonErrors,
  ...configErrors,
  ...findingErrors,
  ...unitErrors,
  ...relayErrors,
  ...shardErrors,
  ...liveErrors,
  ...masterErrors,
  ...workerErrors,
  ...schedulerErrors,
} as const;

const handlings = new Map(Object.values(dmErrors).flatMap((error) => ("handling" in error ? [[error.code, error.handling] as const] : [])));
handlings.set(binlogErrors.columnCount.code, { ...usualHandling, mayHeal: false });

/** By code, since a status has no more of the definition. */
export function handlingOf(code: number): Handling {
  return handlings.get(code) ?? usualHandling;
}

/** Any thrown value as a coded error: an unreachable server is always 10001, and anything else without a code is 50000. */
export function asCodedError(error: unknown): CodedError {
  if (isCodedError(error)) return error;
  if (error instanceof MysqlConnectionError) return dmErrors.databaseDriver([], error);
  return dmErrors.notSet([error instanceof Error ? error.message : String(error)], error);
}

/** Tells what a server or the network can cause from a defect, so that work beside replication can try again later. */
export function isServerFault(error: unknown): boolean {
  return isCodedError(error) || error instanceof MysqlConnectionError || error instanceof MysqlServerError;
}
