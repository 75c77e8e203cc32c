/** Errors of the dm-worker. */
import { errorClass, list, sourceFile, taskFile } from "./error-class.ts";

const worker = errorClass("dm-worker", "high");
const workerFile = (field: string) => `Please check the \`${field}\` setting in the worker's configuration file.`;

export const workerErrors = {
  workerParseFlags: worker(40001, (problem: string) => `invalid command line: ${problem}`, "Please see `dm-worker --help`.", {
    level: "medium",
  }),
  workerInvalidFlag: worker(40002, (text: string) => `'${text}' is an invalid flag`, "Please see `dm-worker --help`.", { level: "medium" }),
  workerConfigToml: worker(
    40004,
    (problem: string) => `invalid configuration file: ${problem}`,
    "Please check that the configuration file is valid TOML.",
    { level: "medium" },
  ),
  sourceIdMissing: worker(40005, () => "source-id must not be empty", sourceFile("source-id"), { level: "medium" }),
  sourceIdLong: worker(40006, (id: string) => `source ID ${id} is longer than 32 characters`, sourceFile("source-id"), {
    level: "medium",
  }),
  relayBinlogName: worker(40007, (name: string) => `binlog filename ${name} is invalid`, sourceFile("relay-binlog-name"), {
    level: "medium",
  }),
  relayStage: worker(
    40039,
    (stage: string) => `current stage of the relay is ${stage}, invalid for the operation`,
    "Please check with `query-status -s <source>`.",
  ),
  stageNotPaused: worker(40051, (stage: string) => `current stage is ${stage} but must be Paused`, "Please `pause-task` first."),
  updateUnit: worker(
    40052,
    (unit: string) => `a task can be updated only in the sync unit, but the current unit is ${unit}`,
    "Please wait until the full copy is done.",
  ),
  subtaskMissing: worker(40054, (name: string) => `sub task with name ${name} not found`, "Please use `query-status` to see tasks."),
  notSyncer: worker(
    40056,
    (unit: string) => `this operation needs the sync unit, but the current unit is ${unit}`,
    "Please wait until the full copy is done.",
  ),
  noUnits: worker(40060, (mode: string) => `no suitable units for task mode ${mode}`, taskFile("task-mode")),
  relayCatchUp: worker(
    40067,
    (limit: string, loader: string, relay: string) =>
      `the relay did not catch up with the loader within ${limit}, loader: ${loader}, relay: ${relay}`,
    "Please check the relay with `query-status -s <source>`.",
  ),
  relayPurgingSubtask: worker(40068, () => "cannot start a subtask while relay logs are being purged", "Please try again later."),
  workerAddress: worker(40069, (text: string) => `worker-addr ${text} is invalid`, workerFile("worker-addr")),
  workerNoSource: worker(40070, () => "this worker has no source", "Please use `list-member` to see which worker handles the source."),
  workerOtherSource: worker(
    40071,
    (name: string, started: string, wanted: string) =>
      `mysql source worker ${name} has already started with source ${started}, but received a request for source ${wanted}`,
    "Please restart the worker.",
  ),
  workerTls: worker(
    40076,
    (problem: string) => `invalid TLS config: ${problem}`,
    "Please check the `ssl-ca`, `ssl-cert` and `ssl-key` setting in the worker's configuration file.",
  ),
  workerJoin: worker(
    40077,
    (endpoints: readonly string[], problem: string) => `cannot join with master endpoints: ${list(endpoints)}, error: ${problem}`,
    "Please check the worker's network connection, and that its name is unique.",
  ),
  relayWait: worker(40078, (problem: string) => `wait for relay: ${problem}`, "Please check the relay with `query-status -s <source>`."),
  relayChanging: worker(
    40079,
    (name: string, last: string, next: string) =>
      `relay config of worker ${name} changed too often, last relay source ${last}, new relay source ${next}`,
    "Please try again later",
    { level: "low" },
  ),
  routeConflict: worker(
    40080,
    (schema: string, table: string) => `table ${schema}.${table} matches more than one rule`,
    "Please check the routes in the task file.",
  ),
  updateRefused: worker(
    40081,
    (what: string) => `cannot update the task: ${what}`,
    "Please `stop-task`, then `start-task` with the new file: the checkpoint is kept.",
  ),
  validatorStage: worker(
    40082,
    (stage: string) => `current validator stage is ${stage} but must be Paused`,
    "Please stop the validator first.",
  ),

  /** A number of our own: TiDB DM has no error for it. */
  boundUnknown: worker(40101, (what: string) => `this worker's source assignment is invalid: ${what}`, "Please restart the worker."),
} as const;
