/**
 * Shell steps that replace an instance's programs and files, and put the previous ones back. They work in a directory inside
 * the deploy directory, so programs change places by renaming, and each step can be cut off anywhere and repeated or reversed.
 *
 *   new/      the programs to switch to        saved/     copies of the previous files and unit
 *   old/      the previous programs            switched   exists while the instance may differ from its previous state
 */
import { quote } from "../remote/quote.ts";
import { isExporter } from "../topology/instances.ts";
import type { Instance } from "../topology/types.ts";
import { programsIn, replaceUnit } from "./files.ts";
import { type ShellStep, shell } from "./plan.ts";
import { refuseForeignUnit, type Systemd, unitFileOf } from "./systemd.ts";

const workOf = ({ deployDir, role, port }: Instance) => `${deployDir}/.change-${role}-${port}`;

export const newBinOf = (instance: Instance): string => `${workOf(instance)}/new`;

export function openWork(systemd: Systemd, instance: Instance, programs: "none" | "empty" | "copy"): ShellStep {
  const work = quote(workOf(instance));
  const bin = quote(`${instance.deployDir}/bin`);
  return shell(
    `create ${workOf(instance)}`,
    refuseForeignUnit(systemd, instance),
    `rm -rf ${work}`,
    `mkdir -m 700 ${work}`,
    ...{ none: [], empty: [`mkdir -p ${work}/new ${programsIn(bin, instance)}`], copy: [`cp -a ${bin}/. ${work}/new`] }[programs],
  );
}

/** The last step of the preparation: nothing is switched without `saved/`. */
export function saveFiles(systemd: Systemd, instance: Instance, paths: readonly string[]): ShellStep {
  const unit = unitFileOf(systemd, instance);
  return inWork(
    instance,
    `keep a copy of the files of ${instance.role} ${instance.id}`,
    "mkdir saving",
    ...paths.map((path, index) => `[ ! -e ${quote(path)} ] || cp -p ${quote(path)} saving/${index}`),
    `[ ! -e ${unit} ] || cp ${unit} saving/unit`,
    "find saving -type f -exec sync {} +",
    "mv saving saved",
  );
}

export function switchOver(systemd: Systemd, instance: Instance, hasPrograms: boolean): ShellStep {
  const about = `stop ${instance.unit}${hasPrograms ? " and switch to the new programs" : ""}`;
  const check = '[ -d saved ] || { echo "its preparation did not complete"; exit 1; }';
  const swap = exchange(instance, programsIn("new", instance), "old");
  return { ...inWork(instance, about, check, ": > switched", stop(systemd, instance), swap), costMs: 500 };
}

export function switchBack(systemd: Systemd, instance: Instance, paths: readonly string[]): ShellStep {
  return shell(
    `restore the previous programs and files of ${instance.role} ${instance.id}`,
    `[ -e ${quote(workOf(instance))}/switched ] || exit 0`,
    ...enter(instance),
    stop(systemd, instance),
    exchange(instance, "old", programsIn("new", instance)),
    'restore() { if [ ! -e "$1" ]; then rm -f "$2"; elif ! cmp -s "$1" "$2"; then cp -p "$1" "$2"; sync "$2"; fi; }',
    ...paths.map((path, index) => `restore saved/${index} ${quote(path)}`),
    `[ ! -e saved/unit ] || cmp -s saved/unit ${unitFileOf(systemd, instance)} || ${replaceUnit(systemd, instance)} < saved/unit`,
    "rm switched",
  );
}

/** Previous programs that are still in the directory are kept, once for each version. */
export function closeWork(instance: Instance, previousVersion: string): ShellStep {
  const work = quote(workOf(instance));
  const backup = quote(`${instance.deployDir}/bin.old.${previousVersion}`);
  const keep = isExporter(instance.role) ? [] : [`[ ! -e ${work}/old ] || [ -e ${backup} ] || mv ${work}/old ${backup}`];
  return shell(`delete ${workOf(instance)}`, ...keep, `rm -rf ${work}`);
}

function exchange(instance: Instance, incoming: string, outgoing: string): string {
  const current = programsIn(quote(`${instance.deployDir}/bin`), instance);
  return `if [ -e ${incoming} ]; then [ -e ${outgoing} ] || mv -T ${current} ${outgoing}; mv -T ${incoming} ${current}; fi`;
}

const stop = (systemd: Systemd, instance: Instance) =>
  `[ ! -e ${unitFileOf(systemd, instance)} ] || ${systemd.control} stop ${quote(instance.unit)}`;

/** The lock waits for the script of a killed command, which may still be running. */
const enter = (instance: Instance) => [`cd ${quote(workOf(instance))}`, "exec 9< .", "flock 9"];

const inWork = (instance: Instance, about: string, ...lines: string[]) => shell(about, ...enter(instance), ...lines);
