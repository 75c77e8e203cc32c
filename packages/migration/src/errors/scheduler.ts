/** Errors from assigning sources, relays and subtasks to workers. */
import { errorClass, list } from "./error-class.ts";

const scheduler = errorClass("scheduler", "medium");

export const schedulerErrors = {
  schedulerNotStarted: scheduler(46001, () => "the scheduler has not started", "Please try again: a leader is starting.", {
    level: "high",
  }),
  workerExists: scheduler(
    46003,
    (name: string) => `dm-worker with name ${name} already exists`,
    "Please choose another name, or `offline-member` the old one.",
  ),
  workerMissing: scheduler(
    46004,
    (name: string) => `dm-worker with name ${name} does not exist`,
    "Please use `list-member` to list the workers.",
  ),
  workerOnline: scheduler(46005, (name: string) => `dm-worker with name ${name} is still online`, "Please shut it down first."),
  workerTransformation: scheduler(
    46006,
    (name: string, from: string, to: string) => `invalid stage transition for dm-worker ${name}, from ${from} to ${to}`,
  ),
  sourceExists: scheduler(46007, (id: string) => `source config with ID ${id} already exists`),
  sourceMissing: scheduler(46008, (id: string) => `source config with ID ${id} does not exist`),
  sourcesNotBound: scheduler(
    46009,
    (ids: readonly string[]) => `sources ${list(ids)} are not bound to a worker`,
    "Please start another dm-worker: each handles one source.",
    { class: "dm-master" },
  ),
  sourceHasTasks: scheduler(
    46010,
    (id: string, tasks: readonly string[]) => `source with name ${id} still has tasks ${list(tasks)}`,
    "Please `stop-task` first.",
    { class: "dm-master" },
  ),
  relaySourcesMissing: scheduler(
    46012,
    (ids: readonly string[]) => `sources ${list(ids)} do not exist, so their relay stage cannot be changed`,
  ),
  subtasksMixed: scheduler(46013, (tasks: readonly string[]) => `subtasks of several tasks ${list(tasks)} cannot be added at once`),
  subtasksExist: scheduler(
    46014,
    (task: string, sources: readonly string[]) => `subtasks with name ${task} for sources ${list(sources)} already exist`,
    "Please use `query-status` to see tasks.",
  ),
  stageInvalid: scheduler(46015, (stage: string) => `invalid requested subtask stage ${stage}`, "", { class: "dm-master" }),
  subtasksMissing: scheduler(
    46016,
    (task: string) => `subtasks with name ${task} do not exist`,
    "Please use `query-status` to see tasks.",
    { class: "dm-master" },
  ),
  sourcesMissing: scheduler(46017, (ids: readonly string[]) => `sources ${list(ids)} do not exist`, "", {
    class: "dm-master",
  }),
  taskMissing: scheduler(46018, (task: string) => `task with name ${task} does not exist`, "Please use `query-status` to see tasks."),
  transferUnit: scheduler(
    46019,
    (tasks: readonly string[], source: string) =>
      `running tasks ${list(tasks)} to be transferred on source ${source} must be in the sync unit`,
    "Please wait until the full copy is done, or `pause-task`.",
    { level: "high" },
  ),
  relayWorkersOtherSource: scheduler(
    46020,
    (workers: readonly string[], sources: readonly string[]) =>
      `these workers ${list(workers)} have started relay for sources ${list(sources)} respectively`,
    "Please use `stop-relay` to stop them, or change your topology.",
    { level: "high" },
  ),
  relayWorkersBound: scheduler(
    46021,
    (workers: readonly string[], sources: readonly string[]) =>
      `these workers ${list(workers)} are bound to other sources ${list(sources)} respectively`,
    "Please `start-relay` on workers that are free or bound to this source.",
    { level: "high" },
  ),
  relayWorkersWrong: scheduler(
    46022,
    (workers: readonly string[], sources: readonly string[]) =>
      `these workers ${list(workers)} have started relay for other sources ${list(sources)} respectively`,
    "Please correct sources in `stop-relay`.",
    { level: "high" },
  ),
  sourceHasRelay: scheduler(
    46023,
    (id: string, workers: string) => `source with name ${id} still has relay workers ${workers}`,
    "Please `stop-relay` first.",
    { level: "high" },
  ),
  latchInUse: scheduler(
    46024,
    (what: string, resource: string) => `when ${what}, resource ${resource} is in use by another client`,
    "Please try again later.",
    { level: "low" },
  ),
  sourceUpdate: scheduler(
    46025,
    (id: string) => `source ${id} cannot be updated while its relay or tasks are running`,
    "Please stop its relay and tasks first.",
    { level: "low" },
  ),
  transferRelay: scheduler(
    46027,
    (name: string, source: string) => `worker ${name} relays another source ${source}`,
    "Please `stop-relay` first.",
  ),
  startRelayWorkers: scheduler(
    46028,
    (workers: readonly string[]) =>
      `the source has \`start-relay\` with worker name for workers ${list(workers)}, so it can't \`start-relay\` without worker name now`,
    "Please stop all relay workers first, or specify worker name for `start-relay`.",
    { level: "low" },
  ),
  stopRelayWorkers: scheduler(
    46029,
    (workers: readonly string[]) =>
      `the source has \`start-relay\` with worker name for workers ${list(workers)}, so it can't \`stop-relay\` without worker name now`,
    "Please specify worker names for `stop-relay`.",
    { level: "low" },
  ),
  startRelayNamed: scheduler(
    46030,
    (source: string) => `source ${source} has \`start-relay\` without worker name, so it can't \`start-relay\` with worker name now`,
    "Please `stop-relay` without worker name first.",
    { level: "low" },
  ),
  stopRelayNamed: scheduler(
    46031,
    (source: string) => `source ${source} has \`start-relay\` without worker name, so it can't \`stop-relay\` with worker name now`,
    "Please `stop-relay` without worker name.",
    { level: "low" },
  ),
  transferPause: scheduler(
    46032,
    (source: string, tasks: readonly string[]) => `tasks ${list(tasks)} of source ${source} did not pause, so it is not transferred`,
    "Please check them with `query-status`, then try again.",
    { level: "low" },
  ),
  workerNotFree: scheduler(46033, (name: string) => `dm-worker with name ${name} is not free`, "", { level: "low" }),
  updateRunning: scheduler(
    46035,
    (task: string, source: string) => `subtask with name ${task} on source ${source} cannot be updated while it is running`,
    "",
    { level: "low" },
  ),
} as const;
