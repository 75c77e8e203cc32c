/** Errors of the dm-master and of its clients, dmctl and OpenAPI. */
import { errorClass, list, masterFile } from "./error-class.ts";

const master = errorClass("dm-master", "high");
const dmctl = errorClass("dmctl", "high");
const openapi = errorClass("openapi", "high");

export const masterErrors = {
  masterSql: master(38001, (what: string) => `start dm-master: ${what}`, "", { level: "medium" }),
  grpcRequest: master(
    38008,
    () => "grpc request error",
    "Please check that the dm-worker is up with `list-member`; a source whose worker is gone moves to a free one automatically.",
  ),
  masterParseFlags: master(38010, (problem: string) => `invalid command line: ${problem}`, "Please see `dm-master --help`.", {
    level: "medium",
  }),
  masterConfigToml: master(
    38011,
    (problem: string) => `invalid configuration file: ${problem}`,
    "Please check that the configuration file is valid TOML.",
    { level: "medium" },
  ),
  masterInvalidFlag: master(38012, (text: string) => `'${text}' is an invalid flag`, "Please see `dm-master --help`.", { level: "medium" }),
  masterTimeout: master(38014, (text: string) => `invalid rpc-timeout: ${text}`, masterFile("rpc-timeout"), { level: "medium" }),
  shardDdlDifferent: master(
    38016,
    (lock: string, one: string, other: string) => `the statements in DDL lock ${lock} differ: ${one}, but ${other}`,
    "Please use `shard-ddl-lock` for details.",
  ),
  emitOpportunity: master(
    38018,
    (source: string) => `request limit reached for source ${source}`,
    "Please try again later: too many requests are waiting for this worker.",
  ),
  lockMissing: master(38019, (id: string) => `lock with ID ${id} not found`, "Please use `shard-ddl-lock` to list the locks."),
  lockResolving: master(38020, (what: string) => what, "Please use `shard-ddl-lock` to see the lock."),
  lockOwner: master(
    38022,
    (owner: string, sources: readonly string[]) =>
      `owner ${owner} is not waiting for a lock, but sources ${list(sources)} are waiting for the lock`,
    "Please choose a waiting source with `-o`.",
  ),
  lockOwnerNotDone: master(
    38024,
    (owner: string, id: string) => `the owner ${owner} of the lock ${id} has not done the operation`,
    "Please check the owner's task with `query-status`, or use `--force-remove`.",
  ),
  lockPartlyResolved: master(
    38025,
    (id: string) => `DDL lock ${id} was removed because its owner ran the DDL, but some dm-workers failed`,
    "Please check the tasks with `query-status`.",
  ),
  workerClientMissing: master(
    38029,
    (source: string) => `${source} has no reachable dm-worker`,
    "Please use `list-member` to see whether any workers are offline.",
  ),
  workerError: master(38032, (problem: string) => `dm-worker reported an error: ${problem}`, "Please check with `query-status`."),
  workerTimeout: master(
    38033,
    (name: string) => `request to dm-worker ${name} timed out, but may have succeeded`,
    "Please check with `query-status`.",
  ),
  masterAddress: master(38035, (text: string) => `master-addr ${text} is invalid`, masterFile("master-addr")),
  startEtcd: master(
    38038,
    () => "cannot start the embedded metadata store",
    "Please check that every dm-master in `initial-cluster` is running, and see the log for details.",
  ),
  joinEtcd: master(38040, (problem: string) => `cannot join the cluster: ${problem}`, "Please check the master's configuration file."),
  advertiseAddress: master(38042, (text: string) => `advertise-addr ${text} is invalid`, masterFile("advertise-addr")),
  notLeader: master(
    38043,
    () => "this master is not the leader and cannot forward the request to it",
    "Please use `list-member` to see the leader, or try again when one is elected.",
  ),
  unexpectedResult: master(
    38045,
    () => "the request has not taken effect yet",
    "The request is stored and will be carried out. Please check with `query-status`.",
    { level: "medium" },
  ),
  masterMissing: master(
    38048,
    (name: string) => `dm-master with name ${name} does not exist`,
    "Please use `list-member` to list the masters.",
    { level: "low" },
  ),
  offlineType: master(38049, (type: string) => `invalid offline type ${type}`, "Please use `--master` or `--worker`.", { level: "low" }),
  peerUrls: master(38050, (text: string) => `advertise-peer-urls ${text} is invalid`, masterFile("advertise-peer-urls")),
  masterTls: master(
    38051,
    (problem: string) => `invalid TLS config: ${problem}`,
    "Please check the `ssl-ca`, `ssl-cert` and `ssl-key` setting in the master's configuration file.",
  ),
  boundChanging: master(
    38052,
    (source: string, what: string) => `source ${source} is being reassigned: ${what}`,
    "Please try again later.",
    { level: "low" },
  ),
  v1Sources: master(38053, (problem: string) => `upgrade from v1.0: ${problem}`, "See docs/operator/import.md."),
  taskCannotStart: master(
    38058,
    (task: string, reason: string) => `cannot start task ${task}: ${reason}`,
    "Please enable the source, or leave it out.",
  ),

  dmctlConnect: dmctl(48001, (endpoints: string) => `can't connect to ${endpoints}`, "Please check your network connection."),
  dmctlTls: dmctl(48002, () => "invalid TLS config", "Please check the `ssl-ca`, `ssl-cert` and `ssl-key` flags.", {
    level: "medium",
  }),
  dmctlConfig: dmctl(48003, (problem: string) => `invalid dmctl config: ${problem}`, "Please see `dmctl --help`."),
  openapiCommon: openapi(49001, (problem: string) => `the request failed: ${problem}`),
  openapiTaskSource: openapi(49002, (source: string) => `data source '${source}' of the task does not exist`, "Please create it first."),
  objectUrl: master(
    38171,
    (problem: string) => `the URL in the loader's \`dir\` is invalid: ${problem}`,
    "Please write it as s3://bucket/prefix?endpoint=https://host&access-key=KEY&secret-access-key=SECRET.",
    { class: "config" },
  ),
  objectStore: master(
    38172,
    (verb: string, path: string) => `cannot ${verb} ${path}`,
    "Please check the endpoint, bucket and credentials in the loader's `dir`, and that the worker can reach the store.",
    { class: "functional" },
  ),
  noQuorum: master(
    38170,
    (name: string) => `master ${name} cannot reach a majority of the masters; this answer uses its last known assignments`,
    "Please start or reconnect the other masters. Until then nothing can be changed, and tasks stop after the workers' `keepalive-ttl`.",
  ),
} as const;
