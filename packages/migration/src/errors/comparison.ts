/** Errors of comparison, repair and cutover. */
import { errorClass } from "./error-class.ts";

const validator = errorClass("validator", "high");

export const comparisonErrors = {
  notReplicating: validator(
    43101,
    (task: string, source: string, why: string) => `task ${task} is not replicating source ${source}: ${why}`,
    "Please check `query-status --why`, and try again once the task is running in its Sync unit.",
  ),
  nothingToCompare: validator(
    43102,
    (what: string) => `the source has no tables to compare in ${what}`,
    "Please check the names, and that the account may read the tables.",
  ),
  repairPlanChanged: validator(
    43103,
    () => "the plan does not match the rows as they are now, so it was not applied",
    "Please add `--all-rows` if the plan was made with it, or run `validation repair` without `--apply` for a new plan.",
  ),
  repairTooLarge: validator(
    43115,
    (bytes: number, bytesMax: number) =>
      `the repair of one row takes a statement of ${bytes} bytes, and the target's max_allowed_packet is ${bytesMax}`,
    "Nothing was changed. Please raise `max_allowed_packet` in the target, and apply the plan again.",
  ),
  repairCollides: validator(
    43116,
    (table: string, problem: string) => `the repair needs a unique value that another row of ${table} has in the target (${problem})`,
    "The repair was rolled back, except in tables without transactions. Please give that row an unused value by hand, and make a new plan. If it should not be there at all, add `--delete-extra`.",
  ),
  rowsDiffer: validator(
    43104,
    (task: string) => `the source and target of task ${task} differ`,
    "Please correct the tables listed above; `validation repair --all-rows` with this task's name repairs their rows. Read its plan first. Then run the cutover again.",
  ),
  tablesSkipped: validator(
    43105,
    (tables: string) => `these tables cannot be compared: ${tables}`,
    "Please check them yourself, then add `--allow-skipped`.",
  ),
  noWayBack: validator(43106, (why: string) => `there can be no way back: ${why}`, "Please change that, or add `--reverse=false`."),
  cannotFreeze: validator(
    43107,
    (source: string) => `cannot change read_only on source ${source}`,
    "Please grant its account SUPER (READ_ONLY ADMIN in MariaDB) and end long writes, or set it yourself and add `--wait-read-only`.",
  ),
  stillWritten: validator(
    43108,
    (what: string) => `writes have not stopped: ${what}`,
    "Please stop the writers and run the cutover again. read_only does not stop administrators, their events, or a replica's threads.",
  ),
  cutoverTimeout: validator(
    43109,
    (limit: string) => `the cutover was not ready to switch within ${limit}`,
    "Please check the estimate of `cutover --dry-run` and raise `--timeout`.",
  ),
  cutoverState: validator(43110, (task: string, state: string) => `task ${task} ${state}`, "Please check `cutover --status`."),
  lateWrites: validator(
    43111,
    (tables: string, since: string) =>
      `the switch is complete, but the old side was written after the last comparison: ${tables}, after ${since}`,
    "These changes are missing on the new side. Please stop the writer, read them from the binlog, and apply them by hand.",
  ),
  noHistoryAfterCutover: validator(
    43113,
    (tables: string) => `a task that was cut over or back cannot copy the rows of added tables: ${tables}`,
    "Please migrate them with another task, or load them yourself and add `--no-history`.",
  ),
  comparedServer: validator(
    43114,
    (side: string, address: string) => `cannot connect to the ${side} at ${address}`,
    "Please check its address, account and password.",
  ),
  pendingSize: validator(43112, (text: string) => `invalid max-pending-row-size '${text}'`, "Please write a size such as 500m."),
} as const;
