/** Shell steps for services. A unit is named after role and port only, so each step first checks whose it is. */
import { quote } from "../remote/quote.ts";
import { execStartOf } from "../render/unit.ts";
import type { Instance, Topology } from "../topology/types.ts";
import { type ShellStep, shell } from "./plan.ts";

/** The shell words that differ between system and user mode. */
export interface Systemd {
  readonly sudo: string;
  readonly query: string;
  readonly control: string;
  readonly folder: string;
}

export function systemdOf({ global }: Topology): Systemd {
  if (global.systemd_mode === "user")
    return { sudo: "", query: "systemctl --user", control: "systemctl --user", folder: '"$HOME"/.config/systemd/user' };
  const sudo = global.user === "root" ? "" : "sudo -n ";
  return { sudo, query: "systemctl", control: `${sudo}systemctl`, folder: "/etc/systemd/system" };
}

export const unitFileOf = ({ folder }: Systemd, { unit }: Instance): string => `${folder}/${quote(unit)}`;

/** A shell condition: the unit exists and runs a program in the instance's directory. */
export function ownsUnit(systemd: Systemd, instance: Instance): string {
  const patterns = [execStartOf(instance), `ExecStart=${instance.deployDir}/`].map((text) => `-e ${quote(text)}`);
  return `grep -qsF ${patterns.join(" ")} ${unitFileOf(systemd, instance)}`;
}

export function refuseForeignUnit(systemd: Systemd, instance: Instance): string {
  const problem = quote(`${instance.unit} belongs to another deployment: it does not run from ${instance.deployDir}`);
  return `[ ! -e ${unitFileOf(systemd, instance)} ] || ${ownsUnit(systemd, instance)} || { echo ${problem}; exit 1; }`;
}

export function startUnits(systemd: Systemd, instances: readonly Instance[]): ShellStep {
  const { query, control } = systemd;
  const units = unitsOf(instances);
  return shell(
    `start ${units}`,
    ...instances.map((instance) => refuseForeignUnit(systemd, instance)),
    `state=$(${query} show -p NeedDaemonReload -p SubState ${units})`,
    `if [[ $state = *=yes* ]]; then ${control} daemon-reload; fi`,
    // After a crash, `start` would wait for the restart delay or hit the start limit.
    `if [[ $state = *=auto-restart* || $state = *=failed* ]]; then for unit in ${units}; do`,
    `  ${query} -q is-active "$unit" || { ${control} stop "$unit"; ${control} reset-failed "$unit" || true; }`,
    "done; fi",
    `${control} start ${units}`,
  );
}

export function enableUnits(systemd: Systemd, instances: readonly Instance[]): ShellStep {
  const checks = instances.map((instance) => refuseForeignUnit(systemd, instance));
  return shell(`enable ${unitsOf(instances)}`, ...checks, `${systemd.control} enable ${unitsOf(instances)}`);
}

/** Skips units that are missing or belong to another deployment. */
export function controlUnits(systemd: Systemd, verb: "stop" | "disable" | "try-restart", instances: readonly Instance[]): ShellStep {
  const about = verb === "try-restart" ? `restart ${unitsOf(instances)} if running` : `${verb} ${unitsOf(instances)}`;
  return { ...shell(about, ...ownUnits(systemd, instances), `${systemd.control} ${verb} $units`), costMs: 500 };
}

export function removeUnits(systemd: Systemd, instances: readonly Instance[]): ShellStep {
  const { sudo, control, folder } = systemd;
  return shell(
    `remove ${unitsOf(instances)}`,
    ...ownUnits(systemd, instances),
    `${control} stop $units`,
    `${control} disable --no-reload $units`,
    `${control} reset-failed $units 2>/dev/null || true`,
    `cd ${folder}`,
    `${sudo}rm -f $units`,
    `${control} daemon-reload`,
  );
}

/** Sets `$units`, and ends the step if there are none. */
function ownUnits(systemd: Systemd, instances: readonly Instance[]): string[] {
  const tests = instances.map((instance) => `if ${ownsUnit(systemd, instance)}; then units+=${quote(` ${instance.unit}`)}; fi`);
  return ["units=", ...tests, '[ -n "$units" ] || exit 0'];
}

const unitsOf = (instances: readonly Instance[]) => instances.map(({ unit }) => quote(unit)).join(" ");
