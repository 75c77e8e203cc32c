import { define } from "@skein/base";

function error<const Args extends readonly unknown[]>(code: number, message: (...args: Args) => string, workaround: string) {
  return define<Args>({ code, class: "operator", scope: "internal", level: "high", message, workaround });
}

/** Errors of the command frame, the planner and the runner. */
export const operationErrors = {
  usage: error(80300, (problem: string) => problem, "Run the command with --help."),
  noCluster: error(
    80301,
    (kind: string, name: string) => `tiup ${kind} has no cluster named \`${name}\``,
    "Run `list` to see the clusters.",
  ),
  nameTaken: error(80302, (name: string) => `a cluster named \`${name}\` already exists`, "Choose another name."),
  declined: error(80303, () => "Operation aborted by user", "In a script, confirm with --yes."),
  unknownRole: error(
    80304,
    (role: string, known: string) => `unknown role '${role}'; the roles are ${known}`,
    "Run `display` to see the roles in use.",
  ),
  unknownNode: error(80305, (id: string) => `cannot find node id '${id}' in topology`, "Use a value from the ID column of `display`."),
  nothingSelected: error(
    80306,
    (roles: string, nodes: string) => `no instance matches roles [${roles}] and nodes [${nodes}]`,
    "An instance must match both -R and -N. Run `display` to see the instances.",
  ),
  saveFailed: error(
    80307,
    (file: string) => `cannot write ${file}`,
    "Check free space and permissions on the control machine, then repeat the command.",
  ),
  readFailed: error(80308, (file: string) => `cannot read ${file}`, "Check the path, and that the file is readable and complete."),
  interrupted: error(80309, () => "interrupted", "Repeat the command to continue."),
  unfinished: error(
    80310,
    (name: string, command: string) => `cluster \`${name}\` has an unfinished operation: ${command}`,
    "Complete it with `resume <cluster-name>` or undo it with `rollback <cluster-name>`.",
  ),
  nothingUnfinished: error(
    80311,
    (name: string) => `cluster \`${name}\` has no unfinished operation`,
    "Run `audit` to see earlier operations.",
  ),
  committed: error(80312, (command: string) => `\`${command}\` can no longer be rolled back`, "Complete it with `resume <cluster-name>`."),
  stepFailed: error(
    80313,
    (step: string, output: string) => `failed to ${step}: ${output}`,
    "Fix the cause on the host, then repeat the command.",
  ),
  notReady: error(
    80314,
    (instance: string, reason: string, logDir: string) => `${instance} did not become ready (logs: ${logDir}): ${reason}`,
    "Read the instance's logs. If it is only slow, raise --wait-timeout.",
  ),
  notSpare: error(
    80315,
    (instance: string, reason: string) => `stopping ${instance} now could make the cluster unavailable: ${reason}`,
    "Start or scale in the instances that are down, then repeat the command.",
  ),
  memberCallFailed: error(
    80316,
    (step: string, reason: string) => `failed to ${step}: ${reason}`,
    "Check the cluster with `display`, then repeat the command.",
  ),
  hostConflict: error(
    80317,
    (host: string, problem: string) => `cannot deploy to ${host}: ${problem}`,
    "Choose another port or host, or remove the conflicting service or files. Nothing was changed.",
  ),
  notServing: error(
    80318,
    (role: string) => `this command needs a running cluster, but no ${role} reports a leader`,
    "Check the cluster with `display`, and start it.",
  ),
  lastOfRole: error(
    80319,
    (role: string) => `cannot delete all ${role} servers`,
    "Scale out first, or use `destroy` to remove the whole cluster.",
  ),
  downgrade: error(
    80320,
    (wanted: string, current: string) => `${wanted} is older than the cluster's version ${current}`,
    "To downgrade DM, export its configuration, deploy the older version and import it. --ignore-version-check skips this check.",
  ),
  stillRunning: error(
    80321,
    (instance: string) => `${instance} is running, so it cannot be changed offline`,
    "Stop it first, or leave out --offline.",
  ),
  badPatch: error(
    80322,
    (file: string, problem: string) => `cannot use ${file} as a patch: ${problem}`,
    "Pack the files as a .tar.gz with the layout of the instance's bin directory.",
  ),
  cannotSwitchTls: error(
    80330,
    (problem: string, command: string) => `TLS cannot be switched before \`${command}\`: ${problem}`,
    "Run that command, then repeat this one. Nothing was changed.",
  ),
  unexpected: error(80323, () => "the command failed", "Run `audit` to see how far it got."),
  rootHasPassword: error(
    80324,
    () => "the cluster is started, but --init changed nothing: root already has a password",
    "The password was printed at the cluster's first start. To change the password, log in and run ALTER USER.",
  ),
  rootLoginFailed: error(
    80325,
    (instance: string) => `the cluster is started, but root's password is not set: cannot log in to tidb ${instance}`,
    "Check the server with `display` and repeat `start --init`, or log in on its host and run ALTER USER.",
  ),
  rootPasswordUnconfirmed: error(
    80326,
    (instance: string) => `tidb ${instance} did not confirm root's new password`,
    "Keep the password shown above and repeat `start --init`. If that reports an existing password, it is the one shown above.",
  ),
};
