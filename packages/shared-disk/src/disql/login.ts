import { Secret } from "@skein/base";
import { parseAddress } from "../config/address.ts";
import { readIni } from "../config/read-ini.ts";
import type { Tool } from "../config/tool.ts";
import { disqlErrors } from "./errors.ts";
import { defaultPort, type Service, serviceOf, singleServer } from "./service-names.ts";

export interface Login {
  readonly user: string;
  readonly password: Secret;
  readonly service: Service;
}

/** `USER/PASSWORD@host:port` or `…@service`. A password with `@` goes in double quotes, or in DM_PASSWORD. */
export async function readLogin(tool: Tool, written: string): Promise<Login> {
  const [, user, quoted, plain, target = "localhost"] = /^([^/@\s]+)(?:\/(?:"(.*)"|([^@]*)))?(?:@([^@]+))?$/.exec(written) ?? [];
  const address = parseAddress(target, defaultPort);
  if (user === undefined || address === null) throw disqlErrors.badLogin();
  const { env } = tool.terminal;
  return {
    user: /^sys(dba|auditor)$/i.test(user) ? user.toUpperCase() : user,
    password: new Secret(quoted ?? plain ?? env["DM_PASSWORD"] ?? ""),
    service: (target.includes(":") ? undefined : await findService(tool, target)) ?? singleServer(address),
  };
}

async function findService(tool: Tool, name: string): Promise<Service | undefined> {
  const { disk } = tool.world;
  const given = tool.terminal.env["DM_SVC_PATH"] || "/etc";
  const file = (await disk.stat(given))?.kind === "folder" ? `${given}/dm_svc.conf` : given;
  return (await disk.stat(file)) === null ? undefined : serviceOf(await readIni(tool, file), name);
}
