/** What the one who reads a failure can do about it, where the server's own error number tells more than the product's code does. */
import type { CodedError } from "@skein/base";
import { MysqlConnectionError, MysqlServerError } from "@skein/mysql";
import { dmErrors } from "./errors.ts";

const makeRoom = "Please make room on the server's disk or raise its size limit; the task continues by itself or by `resume-task`.";
const grant =
  "Please grant the account the privilege that the server names, then `resume-task`. `check-task` lists the missing privileges.";
const login =
  "Please check the user and password at the server, then `resume-task`. To change them in the configuration: `stop-task`, `operate-source stop` and `create` if it is the source's, then `start-task`, which continues from the checkpoint.";
const startAgain =
  "The source has purged logs that the task still needs, so it cannot resume from here. Copy again: `stop-task`, then `start-task --remove-meta`; rows that the source has deleted meanwhile must be removed from the target first.";

const steps: ReadonlyMap<number, string> = new Map([
  [1005, "Please check the server's error for why the table cannot be created (disk space, privileges), fix it, then `resume-task`."],
  [1021, makeRoom],
  [1044, grant],
  [1045, login],
  [1062, "Please check whether something else writes to the target; remove the row that is in the way, then `resume-task`."],
  [1114, makeRoom],
  [1142, grant],
  [1143, grant],
  [1146, "Please create the table at the target, or skip the statement with `binlog skip`; then `resume-task`."],
  [1153, "Please raise `max_allowed_packet` at the server, then `resume-task`."],
  [1205, "Please look for the session that holds the lock, then `resume-task`."],
  [1227, grant],
  [1236, startAgain],
  [1290, "Please make the server writable (`read_only`), then `resume-task`."],
  [1836, "Please make the server writable (`read_only`), then `resume-task`."],
  [3675, makeRoom],
]);
const otherwise = "Please fix the problem that the server reports, then `resume-task`.";
/** Their own advice is about other causes. */
const overridden: ReadonlySet<number> = new Set([10001, 36069]);

const comesBack =
  "Nothing, if the server comes back: the worker tries again by itself. Otherwise please check that it runs, and its address in the configuration.";
/** What a server says that shuts down, has just started, or ends a connection. */
const awayErrors: ReadonlySet<number> = new Set([1053, 1077, 1079, 1158, 1159, 1160, 1161, 1927, 2006, 2013, 3159, 4031]);
/** Codes that a unit gives to whatever fails in a statement or a stream: a server that is away is 10001 instead, wherever it was noticed. */
const generalCodes: ReadonlySet<number> = new Set([10001, 10005, 10006, 36069, 50000]);

/** The same error with the next step for what the server said; one that has its own keeps it. */
export function withNextStep(error: CodedError): CodedError {
  let cause: unknown = error.cause;
  while (cause instanceof Error && !(cause instanceof MysqlServerError || cause instanceof MysqlConnectionError)) cause = cause.cause;
  const isAway = cause instanceof MysqlConnectionError || (cause instanceof MysqlServerError && awayErrors.has(cause.errno));
  if (isAway && generalCodes.has(error.code)) return dmErrors.databaseDriver([], cause).with({ scope: error.scope, workaround: comesBack });
  if (!(cause instanceof MysqlServerError)) return error;
  // Whatever could not be written, ENOSPC is why; the number is that of the place where the server noticed.
  const isFull = /Errcode: 28\b|errno: 28\b|No space left on device/i.test(cause.message);
  const step = isFull
    ? makeRoom
    : cause.errno === 1236 && !/could not find|purged/i.test(cause.message)
      ? undefined
      : steps.get(cause.errno);
  if (error.workaround !== "" && (step === undefined || !overridden.has(error.code))) return error;
  return error.with({ workaround: step ?? otherwise });
}
