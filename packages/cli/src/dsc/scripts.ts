/** Shell code that runs the cluster's own programs on a host. */
import { quote, type ShellStep, shell } from "@skein/operator";
import { type ClusterConfig, encodingOf, type FileContent, formatAddress, groupOf, hostOf } from "@skein/shared-disk";

/** How the programs run on a host. */
export interface Installation {
  readonly root: string;
  /** `NAME=value` words of the running dmcss that its successors and the tools need too. */
  readonly environment: readonly string[];
}

export const passwordVariable = "dba_password";

/** `pids_of PROGRAM` lists the processes of one of Skein's programs. */
export const pidsFunction = `pids_of() { grep -slzE "/(bin/($1)\\.ts|lib/($1)\\.mjs)\\$" /proc/[0-9]*/cmdline | cut -d/ -f3; }`;

export const noServerRuns = `[ -z "$(pids_of 'dmcss|dmasmsvrm?|dmserver')" ]`;

/** The encoding of the files of a node whose servers have these `NAME=value` settings. */
export const nodeEncoding = (environment: readonly string[]): FileContent["encoding"] =>
  encodingOf(Object.fromEntries(environment.map((setting) => setting.split("=", 2))));

/** Makes text one word of a dmasmcmd statement. */
export const asmWord = (text: string): string => `'${text.replaceAll("'", "''")}'`;

/**
 * A step with `tool PROGRAM ARGUMENT…`, a scratch folder `$work`, and `fail MESSAGE`. It waits for the step of an earlier command,
 * which goes on when the control machine dies.
 */
export function toolStep({ root, environment }: Installation, about: string, ...lines: string[]): ShellStep {
  const settings = environment.filter((word) => word.startsWith("DM_")).map(quote);
  return shell(
    about,
    `fail() { printf '%s\\n' "$@"; exit 1; }`,
    pidsFunction,
    `run=${quote(`${root}/bin/run`)}`,
    `[ -x "$run" ] || fail ${quote(`Skein is not installed in ${root}; unpack the archive of the other nodes there`)}`,
    'exec 9<"$run"; flock 9',
    `work=$(mktemp -d); trap 'rm -rf "$work"' EXIT`,
    `tool() { env ${settings.join(" ")} DM_HOME="$work" "$run" "$@"; }`,
    // Prints a file that a tool wrote in the node's encoding as UTF-8.
    `print_file() { ${nodeEncoding(environment) === "utf-8" ? "cat" : "iconv -f GB18030 -t UTF-8"} "$1"; }`,
    // Prompts and timings would hide the message of a failure.
    `quietly() { out=$("$@" 2>&1) || fail "$(grep -E 'failed|FAILED|\\[-[0-9]+\\]' <<<"$out" || echo "$out")"; }`,
    `asmcmd() { quietly tool dmasmcmd RET_FLAG=1 <<<"$1"; }`,
    ...lines,
  );
}

/** `monitor COMMAND` leaves its output in `$out`. */
export function monitorFunction(config: ClusterConfig, cssPorts: ReadonlyMap<number, number>): string {
  const lines = groupOf(config, "CSS").endpoints.map(
    ({ seqno, port }) => `CSSM_CSS_IP = ${formatAddress({ host: hostOf(config, "CSS", seqno), port: cssPorts.get(seqno) ?? port })}`,
  );
  return `printf '%s\\n' ${[`CSSM_OGUID = ${config.oguid}`, ...lines].map(quote).join(" ")} >"$work/dmcssm.ini"
monitor() { quietly tool dmcssm INI_PATH="$work/dmcssm.ini" RET_FLAG=1 <<<"$1"; }`;
}

/** `sql STATEMENT` prints the answer. */
export const sqlFunction = (address: string): string =>
  `sql() { DM_PASSWORD=$${passwordVariable} tool disql -S ${quote(`SYSDBA@${address}`)} -E "$1"; }`;

/** `exported` prints the DCR, with a node that waits for `extend node`. */
export const exportFunction = (disks: readonly string[]): string =>
  `exported() { asmcmd ${quote(`export dcrdisk ${asmWord(disks[0] ?? "")} to `)}"'$work/dcr.ini'"; print_file "$work/dcr.ini"; }`;

/**
 * `replace PATH FROM TO` takes contents in base64, and `-` for no file. It refuses a file that somebody else has changed, keeps
 * its mode, and never leaves it partly written.
 */
export const replaceFunction = `replace() {
  now=-; [ ! -e "$1" ] || now=$(base64 -w0 <"$1")
  [ "$now" != "$3" ] || return 0
  [ "$now" = "$2" ] || fail "$1 has been changed since the plan was made, and was left as it is"
  if [ "$3" = - ]; then rm "$1"; return; fi
  path=$(readlink -m "$1"); mkdir -p "\${path%/*}"
  part=$(mktemp "$path.XXXXXX")
  if [ -e "$path" ]; then cp -p "$path" "$part"; else chmod 640 "$part"; fi
  base64 -d <<<"$3" >"$part" && sync "$part" && mv "$part" "$path" || { rm "$part"; exit 1; }
  sync "\${path%/*}"
}`;

export function replaceLine(path: string, from: FileContent["bytes"] | null, to: FileContent["bytes"] | null): string {
  const word = (bytes: Uint8Array | null) => (bytes === null ? "-" : quote(Buffer.from(bytes).toString("base64")));
  return `replace ${quote(path)} ${word(from)} ${word(to)}`;
}
