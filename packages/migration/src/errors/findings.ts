/** Findings that stand for a whole kind, and the refusal that blocking ones lead to. `../findings.ts` has their classes. */
import { errorClass } from "./error-class.ts";

const check = errorClass("task-check", "medium");

export const findingErrors = {
  note: check(26172, (text: string) => text),
  tablesMissed: check(
    26173,
    (reason: string) => `tables may be left out: ${reason}`,
    "Please correct the task file, or grant the source's account SELECT on the whole database.",
  ),
  changesMissed: check(
    26174,
    (reason: string) => `changes may be missed or applied wrongly: ${reason}`,
    "Please remove the cause. If the task has run, also use `validation repair --all-rows`.",
  ),
  blockingFindings: check(
    26175,
    (names: string) => `rows or definitions are or may be wrong or missing, as these blocking findings say: ${names}`,
    "Please follow the advice of each finding. If one is intended, accept it by that name: in `accept` of the task file, or with `--accept` of `start-task`, `update-task` or `cutover`.",
    { level: "high", mayHeal: false },
  ),
  acceptInvalid: check(
    26176,
    (entry: string) => `cannot accept "${entry}", which names no finding`,
    "Please write a code, or a code and a table, such as 26107:shop.item.",
  ),
  objectMissing: check(
    26177,
    (problem: string) => `the new side ${problem}`,
    "Please create views and routines there, and events as DISABLED. A trigger would change migrated rows: accept it, and create it in the hook or before the application moves.",
  ),
  settingDiffers: check(
    26178,
    (setting: string, old: string, now: string) => `the global ${setting} is ${old} on the old side and ${now} on the new side`,
    "Please set it on the new side, unless the application sets it for its sessions.",
  ),
} as const;
