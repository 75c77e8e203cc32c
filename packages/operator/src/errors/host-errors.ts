import { define } from "@skein/base";

const error = <const Args extends readonly unknown[]>(code: number, message: (...args: Args) => string, workaround: string) =>
  define({ code, class: "operator", scope: "internal", level: "high", message, workaround });

/** Reaching hosts and members, and the records on the control machine. */
export const hostErrors = {
  unreachable: error(
    80201,
    (login: string) => `cannot connect to ${login} over SSH`,
    "Check that the host is up and that sshd listens on this port. On a slow network, raise --ssh-timeout.",
  ),
  loginRefused: error(
    80202,
    (login: string, credential: string) => `${login} refused the ${credential}`,
    "For a new host, check -u, and -i or -p. On a deployed host, the user's authorized_keys must contain the cluster's ssh/id_rsa.pub.",
  ),
  hostKeyChanged: error(
    80203,
    (host: string) => `the SSH host key of ${host} has changed; another machine may be using its address`,
    "If the host was reinstalled, remove its old key with the `ssh-keygen -R` command that the error shows.",
  ),
  noCredential: error(80204, () => "no SSH key in ~/.ssh and no SSH agent", "Name a private key with -i, or use -p to enter a password."),
  badKey: error(80205, (file: string) => `cannot use the SSH key ${file}`, "Use a readable private key in OpenSSH or PEM format."),
  noSshProgram: error(
    80206,
    (program: string, reason: string) => `cannot run ${program}: ${reason}`,
    "Install the OpenSSH client, correct TIUP_SSH_PATH, or use --ssh=builtin.",
  ),
  notLocal: error(
    80207,
    (host: string) => `${host} is not an address of this machine, which --ssh=none requires`,
    "Use --ssh=builtin or --ssh=system.",
  ),
  connectionLost: error(
    80208,
    (login: string) => `lost the connection to ${login}`,
    "Check the host and the network, then run the command again.",
  ),
  timedOut: error(
    80209,
    (login: string, seconds: string) => `a command on ${login} did not finish within ${seconds} s`,
    "Check the host's load, or raise --wait-timeout.",
  ),
  sudoRefused: error(
    80210,
    (login: string) => `${login} cannot use sudo`,
    "Allow this user to run sudo without a password, or log in with -p so that sudo gets the same password.",
  ),
  noShell: error(
    80211,
    (login: string) => `cannot start bash as ${login}`,
    "The user needs a login shell and an account that has not expired; the host needs bash and coreutils.",
  ),
  commandFailed: error(
    80212,
    (login: string, code: number) => `a command on ${login} exited with code ${code}`,
    "Fix the cause on the host, then run the command again.",
  ),
  transferFailed: error(
    80213,
    (from: string, to: string) => `cannot copy ${from} to ${to}`,
    "Check the paths, their permissions and the free disk space.",
  ),
  memberUnreachable: error(
    80220,
    (addresses: string) => `no response from ${addresses}`,
    "Run `display` to see which instances are up, and check that this machine can reach their ports.",
  ),
  memberRefused: error(
    80221,
    (address: string, request: string) => `${address} failed the request ${request}`,
    "Run `display` to check that the cluster has a leader, and read this instance's log.",
  ),
  locked: error(
    80230,
    (cluster: string, holder: string) => `cluster ${cluster} is being changed by ${holder}`,
    "Wait for that command to finish, or stop it. The lock is released when its process exits.",
  ),
  cannotLock: error(
    80231,
    (file: string) => `cannot lock ${file}`,
    "Check that the folder is writable, that its disk has space, and that flock (util-linux) is installed.",
  ),
  noAuditEntry: error(80232, (id: string) => `cannot find the audit log '${id}'`, "Run `audit` to list the IDs."),
  cannotAudit: error(
    80233,
    (file: string) => `cannot write the audit log ${file}`,
    "Check that the folder is writable and that its disk has space.",
  ),
  failedOnHosts: error(
    80240,
    (what: string, hosts: string) => `${what} failed on ${hosts}`,
    "The output above has the reasons. Use -N to repeat the command on these hosts only.",
  ),
  unknownField: error(
    80241,
    (field: string, instance: string, known: string) => `${instance} has no template field ${field}; its fields are ${known}`,
    'Write {{"{{"}} for literal braces.',
  ),
  sameDestination: error(
    80242,
    (path: string) => `several sources would be copied to ${path}`,
    "Select one instance with -N, or put {{.Host}} and {{.Port}} in the destination.",
  ),
  checksFailed: error(
    80243,
    (count: number) => `${count} of the checks failed`,
    "Fix the rows marked Fail and check again. Rows marked Warn do not prevent a deployment.",
  ),
} as const;
