/** dmmal.ini and dmasvrmal.ini: the addresses at which the instances of a group reach each other. */
import { text } from "../text.ts";
import { type IgnorableKeys, type Ini, portRange, refuseUnread, sameName } from "./ini.ts";

export interface MalIni {
  readonly file: string;
  /** 0 turns link checks off. */
  readonly checkIntervalSeconds: number;
  readonly connectFailSeconds: number;
  readonly instances: readonly MalInstance[];
}

export interface MalInstance {
  readonly section: string;
  readonly name: string;
  readonly host: string;
  readonly port: number;
  /** Where clients connect. */
  readonly serviceHost: string | undefined;
  readonly servicePort: number | undefined;
}

const ignorable: IgnorableKeys = {
  "MAL_(LOGIN_TIMEOUT|BUF_SIZE|SYS_BUF_SIZE|VPOOL_SIZE|COMPRESS_LEVEL|MESSAGE_CHECK|TEMP_PATH)": "harmless",
  "MAL_(CHECK_TIMEOUT|USE_RDMA|DW_PORT|INST_DW_PORT|LINK_MAGIC)": ["0"],
};

export function malIniOf({ file, top, sections }: Ini): MalIni {
  const instances: MalInstance[] = [];
  for (const section of sections) {
    const name = section.identifier("MAL_INST_NAME");
    const host = section.host("MAL_HOST");
    const port = section.integer("MAL_PORT", portRange);
    const twin = instances.find((other) => sameName(other.name, name) || (other.host === host && other.port === port));
    if (twin !== undefined) {
      const key = sameName(twin.name, name) ? "MAL_INST_NAME" : "MAL_PORT";
      throw section.problem(key, text(`is already used by [${twin.section}]`, `与 [${twin.section}] 冲突`));
    }
    const servicePort = section.optionalInteger("MAL_INST_PORT", portRange);
    instances.push({ section: section.name, name, host, port, serviceHost: section.optional("MAL_INST_HOST"), servicePort });
  }
  const mal = {
    file,
    checkIntervalSeconds: top.integer("MAL_CHECK_INTERVAL", { min: 0, max: 1800, default: 30 }),
    connectFailSeconds: top.integer("MAL_CONN_FAIL_INTERVAL", { min: 2, max: 1800, default: 10 }),
    instances,
  };
  refuseUnread({ top, sections }, ignorable);
  return mal;
}

export function findInstance(mal: MalIni, name: string): MalInstance | undefined {
  return mal.instances.find((instance) => sameName(instance.name, name));
}

/** Equal for files that give the same addresses, whatever their layout. */
export function malFingerprint(mal: MalIni): string {
  const addresses = mal.instances.map(({ name, host, port }) => `${name.toUpperCase()}=${host}:${port}`);
  return addresses.toSorted().join(",");
}
