/** The files that an instance needs on its host. */
import { quote } from "../remote/quote.ts";
import { isForeign } from "../topology/fields.ts";
import { exportersOf, instancesOf } from "../topology/instances.ts";
import type { ForeignRole, Instance, Meta, Role } from "../topology/types.ts";
import { launchGrafana } from "./grafana.ts";
import { launchAlertmanager, launchBlackboxExporter, launchNodeExporter } from "./monitors.ts";
import { launchPrometheus } from "./prometheus.ts";
import { flags, generatedNotice, type Launch, type RenderedFile, type RenderInputs, type Scene, tlsPathsOf } from "./scene.ts";
import { launchMaster, launchPd, launchTidb, launchTikv, launchWorker } from "./servers.ts";
import { renderUnit, scriptPathOf } from "./unit.ts";

export type { RenderedFile, RenderInputs };

export interface Renderer {
  /** Run script, configuration and certificates; none for a foreign role. `join`: the running members, during a scale-out. */
  files(instance: Instance, options?: { readonly join?: readonly Instance[] }): RenderedFile[];
  unit(instance: Instance): RenderedFile;
}

export const noInputs: RenderInputs = { files: new Map(), rules: new Map(), dashboards: new Map(), certificates: new Map() };

interface Program {
  /** Its path in the package. */
  readonly entry: string;
  readonly launch: (scene: Scene, instance: Instance) => Launch;
  readonly check?: string;
}

const programs: Readonly<Record<Exclude<Role, ForeignRole>, Program>> = {
  "dm-master": { entry: "dm-master/dm-master", launch: launchMaster },
  "dm-worker": { entry: "dm-worker/dm-worker", launch: launchWorker },
  pd: { entry: "pd-server", launch: launchPd, check: "pd-server --config-check --config=conf/pd.toml" },
  tikv: { entry: "tikv-server", launch: launchTikv, check: "tikv-server --config-check --config=conf/tikv.toml --pd=127.0.0.1:2379" },
  tidb: { entry: "tidb-server", launch: launchTidb, check: "tidb-server --config-check --config=conf/tidb.toml" },
  prometheus: { entry: "prometheus/prometheus", launch: launchPrometheus, check: "prometheus/promtool check config conf/prometheus.yml" },
  grafana: { entry: "bin/grafana-server", launch: launchGrafana },
  alertmanager: {
    entry: "alertmanager/alertmanager",
    launch: launchAlertmanager,
    check: "alertmanager/amtool check-config conf/alertmanager.yml",
  },
  node_exporter: { entry: "node_exporter/node_exporter", launch: launchNodeExporter },
  blackbox_exporter: { entry: "blackbox_exporter/blackbox_exporter", launch: launchBlackboxExporter },
};

/** Any configuration may hold a password. */
const privateMode = 0o600;

export function createRenderer(cluster: { readonly name: string; readonly meta: Meta; readonly inputs: RenderInputs }): Renderer {
  const { name, inputs } = cluster;
  const { topology } = cluster.meta;
  const byRole = Map.groupBy([...instancesOf(topology), ...exportersOf(topology)], ({ role }) => role);
  return {
    unit: (instance) => renderUnit(topology.global, instance),
    files(instance, { join = [] } = {}) {
      if (isForeign(instance.role)) return [];
      const program = programs[instance.role];
      const launch = program.launch({ name, topology, inputs, join, all: (role) => byRole.get(role) ?? [] }, instance);
      return [
        { path: scriptPathOf(instance), content: runScript(instance, program.entry, launch), mode: 0o755 },
        ...Object.entries(launch.files ?? {}).map(([path, content]) => ({
          path: `${instance.deployDir}/${path}`,
          content,
          mode: privateMode,
        })),
        ...certificateFiles(instance, inputs),
      ];
    },
  };
}

/** Without the parents of rendered files, which their writer creates. */
export function directoriesOf({ role, deployDir, dataDirs, logDir }: Instance): string[] {
  const below = ["bin", "conf", "scripts", ...(role === "grafana" ? ["dashboards"] : [])];
  return [deployDir, ...below.map((name) => `${deployDir}/${name}`), ...dataDirs, logDir];
}

/** A shell line that fails if the installed program rejects its configuration. */
export function configCheckOf({ role, deployDir }: Instance): string | undefined {
  const check = isForeign(role) ? undefined : programs[role].check;
  return check === undefined ? undefined : `(cd ${quote(deployDir)} && bin/${check})`;
}

/** A shell line that fails unless the installed program takes the flag. */
export function flagProbeOf({ role, deployDir }: Instance, flag: string): string {
  return `[[ $(${quote(`${deployDir}/bin/${entryOf(role)}`)} --help 2>&1) == *-${flag}* ]]`;
}

/** The program's path in its package. */
export function entryOf(role: Role): string | undefined {
  return isForeign(role) ? undefined : programs[role].entry;
}

function certificateFiles(instance: Instance, { certificates }: RenderInputs): RenderedFile[] {
  const texts = certificates.get(instance.id);
  const paths = tlsPathsOf(instance);
  return texts ? (["ca", "cert", "key"] as const).map((part) => ({ path: paths[part], content: texts[part], mode: privateMode })) : [];
}

function runScript(instance: Instance, entry: string, launch: Launch): string {
  const { role, deployDir, logDir, spec } = instance;
  const { flagIfKnown } = launch;
  const log = (suffix: string) => quote(`${logDir}/${role}${suffix}.log`);
  const binding = flags({ cpunodebind: spec.numa_node, membind: spec.numa_node, physcpubind: spec.numa_cores });
  const command = [...(spec.numa_node === undefined ? [] : ["numactl", ...binding]), `bin/${entry}`, ...launch.args];
  const words = [...command.map(quoteArgument), ...(flagIfKnown === undefined ? [] : ['"$@"'])];
  return [
    "#!/bin/bash",
    generatedNotice,
    "set -e",
    `cd ${quote(deployDir)}`,
    `mkdir -p ${quote(logDir)}`,
    launch.writesOwnLog ? `exec >> ${log("_stdout")} 2>> ${log("_stderr")}` : `exec >> ${log("")} 2>&1`,
    ...(launch.prepare ?? []),
    ...(flagIfKnown === undefined ? [] : [`if ${flagProbeOf(instance, flagIfKnown)}; then set -- --${flagIfKnown}; fi`]),
    `exec ${words.join(" \\\n    ")}\n`,
  ].join("\n");
}

/** Quotes only a flag's value, which keeps the script easy to read and search. */
function quoteArgument(arg: string): string {
  const flag = /^--[\w.-]+=/.exec(arg)?.[0] ?? "";
  return flag + quote(arg.slice(flag.length));
}
