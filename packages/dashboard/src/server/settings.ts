/** Reads grafana.ini and the provisioning files, so that the operator deploys this server exactly as it would deploy Grafana. */
import { join, resolve } from "node:path";
import { type Disk, decodeText, readYaml, Secret, type Static, type TSchema, Type } from "@skein/base";
import { parseIni } from "../core/ini.ts";
import { dashboardErrors } from "../errors.ts";

export interface Settings {
  readonly host: string;
  readonly port: number;
  /** The path of `root_url` behind a proxy, without a final slash. */
  readonly basePath: string;
  /** `user:password`; null allows anonymous access. */
  readonly login: Secret | null;
  readonly prometheus: URL;
  readonly dashboardFolders: readonly string[];
}

const datasourceFile = Type.Object({ datasources: Type.Array(Type.Object({ type: Type.String(), url: Type.String({ default: "" }) })) });
const providerFile = Type.Object({ providers: Type.Array(Type.Object({ options: Type.Object({ path: Type.String() }) })) });

export async function readSettings(disk: Disk, file: string, home: string): Promise<Settings> {
  try {
    const ini = parseIni(decodeText(await disk.readFile(file), file));
    const provisioning = resolve(home, ini.get("paths.provisioning") || "conf/provisioning");
    const sources = (await readAll(disk, join(provisioning, "datasources"), datasourceFile)).flatMap((each) => each.datasources);
    const providers = (await readAll(disk, join(provisioning, "dashboards"), providerFile)).flatMap((each) => each.providers);
    const prometheus = sources.find(({ type }) => type === "prometheus");
    if (prometheus === undefined) throw new Error(`${provisioning} has no Prometheus data source`);
    if ((ini.get("server.protocol") || "http") !== "http") throw new Error("server.protocol must be http; use a proxy for TLS");
    const isAnonymous = /^(true|yes|on|1)$/i.test(ini.get("auth.anonymous.enabled") ?? "");
    const password = ini.get("security.admin_password");
    if (!isAnonymous && !password) throw new Error("security.admin_password is empty, and there is no default password");
    return {
      host: ini.get("server.http_addr") || "0.0.0.0",
      port: Number(ini.get("server.http_port") || 3000),
      basePath: (ini.get("server.root_url") ?? "").replaceAll(/^.*?:\/\/[^/]*|\/+$/g, ""),
      login: isAnonymous ? null : new Secret(`${ini.get("security.admin_user") || "admin"}:${password}`),
      prometheus: new URL(prometheus.url.replace(/\/*$/, "/")),
      dashboardFolders: providers.map(({ options }) => resolve(home, options.path)),
    };
  } catch (cause) {
    throw dashboardErrors.badSettings([file], cause);
  }
}

async function readAll<T extends TSchema>(disk: Disk, folder: string, schema: T): Promise<Static<T>[]> {
  const files = (await disk.list(folder)).filter((name) => /\.ya?ml$/.test(name)).map((name) => join(folder, name));
  return Promise.all(files.map(async (file) => readYaml(schema, decodeText(await disk.readFile(file), file), file)));
}
