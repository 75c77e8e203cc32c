/** Changing tasks while they run. None of these is an upstream code. */
import { errorClass, syncUnit } from "./error-class.ts";

const master = errorClass("dm-master", "medium");

export const liveErrors = {
  notInPlace: master(
    38150,
    (what: string) => `${what} cannot be changed in place`,
    "Nothing was changed. Please leave it as it is, or `stop-task` and start the task again with the new settings.",
  ),
  addedTableHasRows: master(
    38151,
    (table: string, target: string) => `cannot copy the history of ${table}: ${target} in the target already has rows`,
    "If other tables are merged into it, please keep their rows: use `update-task --no-history`, then `validation repair --all-rows`. Otherwise empty or drop it, and repeat the command. If its rows are up to date, use `update-task --no-history`.",
  ),
  addedTableCascades: master(
    38152,
    (table: string, other: string) => `cannot copy the history of ${table}: a cascading foreign key links it to ${other}`,
    "Linked tables must be copied together. Please remove the migrated ones from the task, drop them in the target, then add them all.",
  ),
  tablesBeingAdded: master(
    38153,
    (what: string) => `${what} cannot be used while added tables are being copied`,
    "Please leave it out until `query-status --why` no longer mentions added tables.",
  ),
  untilInvalid: master(
    38154,
    (text: string, problem: string) => `cannot use --until ${text}: ${problem}`,
    "Please give a GTID set (with `enable-gtid`), a position such as mysql-bin.000007:1234, or a time such as 2026-01-31T18:00:00Z.",
  ),
  untilPassed: syncUnit(
    38155,
    (text: string, position: string) => `the target is past --until ${text}: it has changes up to ${position}`,
    "Please choose a later end with `update-task --until`, or remove it with `--until none`.",
    { mayHeal: false },
  ),
  addedTableLost: syncUnit(
    38156,
    (table: string) =>
      `the added table ${table} was dropped in the target before it caught up, or \`extra-args\` has left it out of the copy`,
    "Please remove it from the task with `update-task`, then add it again with settings that copy it.",
  ),
  sourceUnfit: master(
    38157,
    (address: string, task: string, problem: string) => `task ${task} cannot continue from ${address}: ${problem}`,
    "Nothing was changed. Please choose a server that has all replicated transactions. Moving to another server needs `enable-gtid`.",
  ),
} as const;
