/** Learns a cluster from its running processes, their files and the shared disks. Changes nothing. */
import { posix } from "node:path";
import { type HostSession, quote, type ShellStep, shell, type Target } from "@skein/operator";
import {
  type AdditionRequest,
  type ClusterConfig,
  dcrIniOf,
  dmIniOf,
  formatAddress,
  groupOf,
  hostOf,
  iniOf,
  type NodeFiles,
  parseConfig,
  parseControlText,
  parseIni,
  readNodeFiles,
} from "@skein/shared-disk";
import { exportFunction, type Installation, monitorFunction, nodeEncoding, pidsFunction, sqlFunction, toolStep } from "./scripts.ts";

export interface Member extends Installation {
  readonly target: Target;
  readonly files: NodeFiles;
  /** What the survey has read, by path; null for a missing file. */
  readonly contents: Map<string, Uint8Array | null>;
}

export interface SurveyedCluster extends Pick<AdditionRequest, "config" | "control" | "logSizeMb"> {
  readonly members: readonly Member[];
  /** The node whose settings are copied, and where the tools run. */
  readonly model: Member;
  readonly sqlPort: number;
  readonly disks: readonly string[];
  /** By name. A disk that was replaced while it was away still has its group in its label, but is not among these. */
  readonly disksInGroups: readonly string[];
  /** Defines `monitor`, `sql` and `exported` for the model's host. */
  readonly functions: string;
}

const inherited = "DM_HOME|DM_INI_ENCODING|DM_TIME_SCALE|LANG|LC_ALL|LC_CTYPE|LC_MESSAGES|TMPDIR|TZ";
const backupName = "dmdcr_cfg_bak.ini";

export async function surveyCluster(session: HostSession, hosts: readonly string[], sshPort: number): Promise<SurveyedCluster> {
  const survey = (manageHost: string) => surveyMember(session, { manageHost, sshPort });
  const named = await Promise.all(hosts.map(survey));
  const configs = await Promise.all(named.map((member) => readConfig(session, member)));
  const [config] = configs;
  if (config === undefined || new Set(configs.map((each) => JSON.stringify(each))).size > 1)
    throw new Error(`${hosts.join(", ")} are not nodes of one cluster; check --node`);
  const byName = new Map(named.map((member) => [member.files.seqno, member]));
  await requireServing(session, named, config);
  const members = await Promise.all(
    groupOf(config, "ASM").endpoints.map(async ({ seqno, host }) => byName.get(seqno) ?? (await survey(host))),
  );
  return { config, members, ...(await surveyDatabase(session, [...named, ...members], config)) };
}

export async function readFile(session: HostSession, target: Target, path: string): Promise<Uint8Array | null> {
  const word = quote(path);
  const output = await session.look(target, shell(`read ${path}`, `if [ -e ${word} ]; then base64 -w0 <${word}; else echo -; fi`));
  return output.trim() === "-" ? null : Buffer.from(output, "base64");
}

async function surveyMember(session: HostSession, target: Target): Promise<Member> {
  const [css, database] = (await session.look(target, findServers())).trim().split("\n").map(processOf);
  const dcrIni = css?.pathOf("DCR_INI");
  if (css === undefined || dcrIni === undefined) throw new Error(`the dmcss on ${target.manageHost} names no dmdcr.ini`);
  const contents = new Map<string, Uint8Array | null>();
  const encoding = nodeEncoding(css.environment);
  const read = async (path: string) => {
    const bytes = await readFile(session, target, path);
    contents.set(path, bytes);
    return bytes && { path, bytes, encoding };
  };
  const dmIni = database?.pathOf("PATH");
  const files = await readNodeFiles(read, { dcrIni, ...(dmIni !== undefined && { dmIni }) });
  await read(posix.join(posix.dirname(dcrIni), backupName));
  return { target, files, contents, root: css.root, environment: css.environment };
}

/** Prints a line for dmcss and one for dmserver: the folder, the arguments and the environment, each in base64. */
function findServers(): ShellStep {
  return shell(
    "find the running servers",
    pidsFunction,
    `[ -n "$(pids_of dmcss)" ] || { echo 'no dmcss runs there; name a running node with --node'; exit 1; }`,
    "for program in dmcss dmserver; do",
    "  set -- $(pids_of $program); [ $# -gt 0 ] || continue",
    '  [ $# = 1 ] || { echo "$# processes of $program run there; add the node by hand"; exit 1; }',
    '  [ -O /proc/$1 ] || { owner=$(stat -c %U /proc/$1); echo "$program runs as $owner; use --user $owner"; exit 1; }',
    `  echo "$(readlink -n /proc/$1/cwd | base64 -w0),$(base64 -w0 /proc/$1/cmdline),$(grep -zE '^(${inherited})=' /proc/$1/environ | base64 -w0)"`,
    "done",
  );
}

function processOf(line: string) {
  const [folder = "", words = "", variables = ""] = line.split(",").map((part) => Buffer.from(part, "base64").toString());
  const [program = "", ...args] = words.split("\0").filter((word, index) => index > 0 && word !== "" && !word.startsWith("-"));
  return {
    root: posix.resolve(folder, program, "../.."),
    environment: variables.split("\0").filter(Boolean),
    /** The value of `KEY=`, or else the bare argument. */
    pathOf: (key: string) => {
      const named = args.find((word) => word.toUpperCase().startsWith(`${key}=`))?.slice(key.length + 1);
      const path = named ?? args.find((word) => !word.includes("="));
      return path && posix.resolve(folder, path);
    },
  };
}

async function readConfig(session: HostSession, member: Member): Promise<ClusterConfig> {
  const step = toolStep(member, "export the DCR", exportFunction(dcrIniOf(iniOf(member.files.dcr)).dcrPaths), "exported");
  return parseConfig(parseIni(await session.look(member.target, step), "the DCR")).config;
}

function monitorOf(members: readonly Member[], config: ClusterConfig): string {
  const ports = members
    .map(({ files }) => dcrIniOf(iniOf(files.dcr)))
    .flatMap(({ seqno, cssPort }) => (cssPort ? [[seqno, cssPort] as const] : []));
  return monitorFunction(config, new Map(ports));
}

async function requireServing(session: HostSession, named: readonly Member[], config: ClusterConfig): Promise<void> {
  const lines = [
    monitorOf(named, config),
    "monitor why",
    `findings=$(grep -vE '^(\\[|$|All nodes are OK)' <<<"$out") || exit 0`,
    'fail "" "$findings"',
  ];
  for (const member of named.slice(0, 1)) await session.look(member.target, toolStep(member, "check that every node serves", ...lines));
}

async function surveyDatabase(session: HostSession, members: readonly Member[], config: ClusterConfig) {
  const model = members.find(({ files }) => files.database !== null);
  if (model?.files.database == null) throw new Error("no dmserver is running; start the cluster first");
  const { seqno, dcr, database } = model.files;
  const { controlPath, listenHost = "", port } = dmIniOf(iniOf(database.dm));
  const sqlPort = port ?? groupOf(config, "DB").endpoints.find((endpoint) => endpoint.seqno === seqno)?.port ?? 0;
  const sqlHost = /^[0.:]*$/.test(listenHost) ? hostOf(config, "ASM", seqno) : listenHost;
  const disks = dcrIniOf(iniOf(dcr)).dcrPaths;
  const functions = [monitorOf(members, config), sqlFunction(formatAddress({ host: sqlHost, port: sqlPort })), exportFunction(disks)].join(
    "\n",
  );
  const look = (about: string, ...lines: string[]) => session.look(model.target, toolStep(model, about, functions, ...lines));
  const size = await look("log in as SYSDBA", `sql ${quote("select concat('bytes=', max(RLOG_SIZE)) as LOG from V$RLOGFILE")}`);
  const query = "select concat('disk=', DISK_NAME) as DISK from V$ASMDISK where GROUP_ID is not null";
  const disksInGroups = (await look("list the disks", `sql ${quote(query)}`)).match(/(?<=disk=)\S+/g) ?? [];
  const convert = `quietly tool dmctlcvt TYPE=1 ${quote(`SRC=${controlPath}`)} DEST="$work/dmctl.txt" ${quote(`DCR_INI=${dcr.path}`)}`;
  const control = parseControlText(await look("read dm.ctl", convert, 'print_file "$work/dmctl.txt"'), controlPath);
  return { model, sqlPort, disks, disksInGroups, functions, control, logSizeMb: Number(/bytes=(\d+)/.exec(size)?.[1]) / 2 ** 20 };
}
