/** Empties data and log directories and leaves the installation in place. */
import { quote } from "../remote/quote.ts";
import { directoriesOf } from "../render/render.ts";
import { exportersOf, instancesOf } from "../topology/instances.ts";
import type { Instance, Topology } from "../topology/types.ts";
import { isSystemDirectory } from "../topology/validate.ts";
import { hostKeyOf, jobsByHost, type ShellStep, type Stage, shell } from "./plan.ts";
import { systemdOf } from "./systemd.ts";

export interface Cleaning {
  readonly data: boolean;
  readonly logs: boolean;
  readonly auditLogs: boolean;
  readonly isIgnored: (instance: Instance) => boolean;
}

export function cleanStage(topology: Topology, { data, logs, auditLogs, isIgnored }: Cleaning): Stage {
  const { sudo } = systemdOf(topology);
  const all = [...instancesOf(topology), ...exportersOf(topology)];
  const byHost = Map.groupBy(all, hostKeyOf);
  const deletion = (dir: string, pattern: string, except: readonly string[] = []): ShellStep => {
    const tests = [`-name ${quote(pattern)}`, ...["lost+found", ...except].map((name) => `! -name ${quote(name)}`)].join(" ");
    // The trailing slash follows a directory that is a symbolic link.
    return shell(
      `delete ${dir}/${pattern}`,
      `[ ! -d ${quote(dir)} ] || ${sudo}find ${quote(dir)}/ -mindepth 1 -maxdepth 1 ${tests} -exec rm -rf {} +`,
    );
  };
  const stepsOf = (instance: Instance): ShellStep[] => {
    const { role, dataDirs, logDir } = instance;
    const neighbours = byHost.get(hostKeyOf(instance)) ?? [];
    const ignored = neighbours.filter(isIgnored);
    const ownData = dataDirs.filter((dir) => !isSystemDirectory(dir) && !ignored.some((other) => other.dataDirs.includes(dir)));
    const ownsLogs = !ignored.some((other) => other.role === role && other.logDir === logDir);
    return [
      ...(data ? ownData.map((dir) => deletion(dir, "*", reservedNames(dir, neighbours))) : []),
      ...(logs && ownsLogs ? [deletion(logDir, `${role}[._-]*log*`, ["tidb-audit*"])] : []),
      ...(auditLogs && ownsLogs && role === "tidb" ? [deletion(logDir, "tidb-audit*")] : []),
    ];
  };
  const cleaned = all.filter((one) => !isIgnored(one));
  return { title: "Delete files", jobs: jobsByHost(cleaned, (here) => ({ steps: here.flatMap(stepsOf) })) };
}

/** Patterns for the entries of `dir` that lead to another directory of the cluster. */
function reservedNames(dir: string, neighbours: readonly Instance[]): string[] {
  const below = neighbours.flatMap((one) => [...directoriesOf(one), `${one.deployDir}/tls`]).filter((path) => path.startsWith(`${dir}/`));
  return [...new Set(below.map((path) => path.slice(dir.length + 1).replace(/\/.*/, "")))].map((name) =>
    name.replaceAll(/[\\*?[]/g, "\\$&"),
  );
}
