/** Advice for failures where the server's error number is more specific than our own code. */
import type { CodedError } from "@skein/base";
import { MysqlConnectionError, MysqlServerError } from "@skein/mysql";
import { dmErrors } from "./errors.ts";

const makeRoom =
  "Please make room on the server's disk or raise its size limit; if the task does not resume automatically, use `resume-task`.";
const grant = "Please grant the account the privilege named in the error, then `resume-task`. `check-task` lists the missing privileges.";
const login =
  "Please check the user and password on the server, then `resume-task`. To change them in the configuration, use `operate-source update` for a source and `update-task` for the target.";
export const startAgain =
  "The source has purged logs that the task still needs, so it cannot resume from here. Copy again: `stop-task`, empty the task's tables in the target, then `start-task --remove-meta`.";

const otherColumn =
  "The target does not take this generated column. Please create the table there yourself with a plain column instead, which gets the source's values, then `resume-task`; for an ALTER, use `binlog replace`.";
const otherType =
  "The target lacks this type. Please create the table there yourself with another one, such as BLOB, then `resume-task`; for an ALTER, use `binlog replace`.";

/** Refusals after which the user is asked to make or change the target's table. */
const tableSteps: ReadonlyMap<number, string> = new Map([
  [
    1115,
    "The target lacks this charset. Please convert the table or database to utf8mb4 in the source, or leave it out of the task. Then empty the task's tables in the target, and start again with `--remove-meta`.",
  ],
  [
    1416,
    "A geometry is empty, as MariaDB leaves it in a new NOT NULL column, and no server accepts that as a value. Please change the target's column to LONGBLOB until the source has filled it, then `resume-task`.",
  ],
  [1901, otherColumn],
  [3102, otherColumn],
  [3763, otherColumn],
  [
    3819,
    "A row breaks a check, as the '' does that MariaDB leaves in a new JSON NOT NULL column. Please drop the check in the target with `ALTER TABLE … DROP CHECK`, then `resume-task`.",
  ],
  [4161, otherType],
]);

export const asksForOtherTable = (errno: number): boolean => tableSteps.has(errno);

const steps: ReadonlyMap<number, string> = new Map([
  ...tableSteps,
  [1005, "Please check the server's error for why the table cannot be created (disk space, privileges), fix it, then `resume-task`."],
  [1021, makeRoom],
  [1044, grant],
  [1045, login],
  [
    1062,
    "Please check whether something else writes to the target; remove the conflicting row, then `resume-task`. In a merged table, first make sure that it is not another shard's.",
  ],
  [1114, makeRoom],
  [1142, grant],
  [1143, grant],
  [1146, "Please create the table in the target, or skip the statement with `binlog skip`; then `resume-task`."],
  [1153, "Please raise `max_allowed_packet` on the server, then `resume-task`."],
  [1205, "Please look for the session that holds the lock, then `resume-task`."],
  [1227, grant],
  [1236, startAgain],
  [
    1235,
    "The target lacks this feature. Please create the table there yourself without it, then `resume-task`; for an ALTER, use `binlog replace`.",
  ],
  [1290, "Please make the server writable (`read_only`), then `resume-task`."],
  [
    1452,
    "If the target is MySQL 9.6 or later, please restart it with `innodb_native_foreign_keys = ON`. Otherwise add the missing parent row there. Then `resume-task`.",
  ],
  [1665, "Please set `binlog_format` to ROW or MIXED in the target, then `resume-task`."],
  [1785, "Please convert the table in the target with `ALTER TABLE … ENGINE=InnoDB`, then `resume-task`."],
  [1836, "Please make the server writable (`read_only`), then `resume-task`."],
  [3675, makeRoom],
  [6575, "Please restart the target with `innodb_native_foreign_keys = ON`, then `resume-task`."],
]);
const otherwise = "Please fix the problem that the server reports, then `resume-task`.";
/** Their own advice is about other causes. */
const overridden: ReadonlySet<number> = new Set([10001, 36069]);

const comesBack =
  "The worker retries automatically. If the error persists, please check that the server is running and that its configured address is correct.";
/** Errors from a server that is shutting down, has just started, or closed the connection. */
const awayErrors: ReadonlySet<number> = new Set([1053, 1077, 1079, 1158, 1159, 1160, 1161, 1927, 2006, 2013, 3159, 4031]);
/** Catch-all codes for failed statements, dumps and streams. If the server is unreachable they become 10001, which is retried. */
const generalCodes: ReadonlySet<number> = new Set([10001, 10005, 10006, 32001, 36069, 50000]);

/** Adds advice that fits the server's error, unless the error already has its own. */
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
