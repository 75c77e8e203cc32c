import { isRecord } from "@skein/base";
import { quote } from "../remote/quote.ts";
import { formatYaml } from "../topology/meta.ts";
import type { Instance, Table, Topology } from "../topology/types.ts";
import { copyPackaged, namedFiles } from "./packaged.ts";
import { flags, generatedNotice, type Launch, type Scene, textOf } from "./scene.ts";

/** Grafana's default, and the examples of earlier manuals. */
const publicPasswords = ["", "admin", "change-me", "choose-one"];

export function launchGrafana(scene: Scene, instance: Instance): Launch {
  const { name } = scene;
  const { deployDir } = instance;
  const own = scene.inputs.dashboards.get(textOf(instance, "dashboard_dir") ?? "");
  const [prometheus] = scene.all("prometheus");
  const datasources = prometheus ? [{ name, type: "prometheus", access: "proxy", url: `http://${prometheus.id}` }] : [];
  const providers = [{ name, folder: name, type: "file", options: { path: `${deployDir}/dashboards` } }];
  const { viewerPassword } = scene.inputs;
  const isGenerated = viewerPassword !== undefined && needsPassword(scene.topology, instance);
  const settings = { ...settingsOf(scene.topology, instance), ...(isGenerated && { "security.admin_password": viewerPassword }) };
  return {
    args: flags({ homepath: `${deployDir}/bin`, config: `${deployDir}/conf/grafana.ini` }),
    files: {
      "conf/grafana.ini": generatedNotice + formatIni(settings),
      "provisioning/datasources/datasource.yml": generatedNotice + formatYaml({ apiVersion: 1, datasources }),
      "provisioning/dashboards/dashboard.yml": generatedNotice + formatYaml({ apiVersion: 1, providers }),
      ...namedFiles(name, own ?? {}, "dashboards"),
    },
    prepare: own === undefined ? copyPackaged(name, packagedDashboards(scene), "dashboards") : removePackagedExcept(Object.keys(own)),
    writesOwnLog: true,
  };
}

/** The topology gives this viewer no password of its own. */
export function needsPassword(topology: Topology, instance: Instance): boolean {
  const password = settingsOf(topology, instance)["security.admin_password"];
  return typeof password !== "string" || publicPasswords.includes(password.trim());
}

function packagedDashboards({ topology }: Scene): string[] {
  if (topology.kind === "cluster") return ["bin/!([Dd][Mm]*).json"];
  return ["bin/[Dd][Mm]*.json", ...(topology.monitored ? ["bin/node*.json"] : [])];
}

function removePackagedExcept(kept: readonly string[]): string[] {
  return [
    "for file in bin/*.json; do",
    `    case "\${file##*/}" in ${["", ...kept].map(quote).join("|")}) ;; *) rm -f "dashboards/\${file##*/}" ;; esac`,
    "done",
  ];
}

/** By `section.key`. */
function settingsOf(topology: Topology, { spec, deployDir, logDir, host, port }: Instance): Table {
  return {
    "paths.data": `${deployDir}/data`,
    "paths.logs": logDir,
    "paths.plugins": `${deployDir}/plugins`,
    "paths.provisioning": `${deployDir}/provisioning`,
    "server.http_addr": topology.global.listen_host,
    "server.http_port": port,
    "server.domain": spec.domain ?? host,
    ...(spec.root_url === undefined ? {} : { "server.root_url": spec.root_url, "server.serve_from_sub_path": true }),
    "security.admin_user": spec.username,
    "security.admin_password": spec.password,
    "users.default_theme": spec.default_theme,
    "auth.login_cookie_name": `grafana_session_${port}`,
    "auth.anonymous.enabled": spec.anonymous_enable === true,
    "auth.anonymous.org_name": spec.org_name,
    "auth.anonymous.org_role": spec.org_role,
    "log.mode": "file",
    ...Object.fromEntries([...dotted(topology.server_configs.grafana ?? {}), ...dotted(spec.config ?? {})]),
  };
}

function dotted(table: Table, prefix = ""): [string, unknown][] {
  return Object.entries(table).flatMap(([key, value]) => (isRecord(value) ? dotted(value, `${prefix}${key}.`) : [[prefix + key, value]]));
}

function formatIni(settings: Table): string {
  const paths = Object.keys(settings).filter((path) => settings[path] !== undefined);
  const sections = Map.groupBy(paths.toSorted(), (path) => path.slice(0, Math.max(0, path.lastIndexOf("."))));
  const line = (path: string) => `${path.slice(path.lastIndexOf(".") + 1)} = ${iniValue(String(settings[path]))}\n`;
  return [...sections].map(([section, all]) => `\n[${section || "DEFAULT"}]\n${all.map(line).join("")}`).join("");
}

/** Triple quotes are Grafana's way to keep `#`, `;` and quotes in a value. */
function iniValue(text: string): string {
  return /[#;"'`\\]|^\s|\s$/.test(text) ? `"""${text}"""` : text;
}
