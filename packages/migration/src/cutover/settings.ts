/** The global settings that change what the application's statements store or read. A task does not migrate them. */
import type { CodedError } from "@skein/base";
import type { Server, Servers } from "../compare/servers.ts";
import { dmErrors } from "../errors.ts";

/** The families disagree on these by default, and they only decide which statements are refused. */
const familyModes = ["ONLY_FULL_GROUP_BY", "NO_ZERO_IN_DATE", "NO_ZERO_DATE", "NO_AUTO_CREATE_USER"];

export async function settingDifferences(servers: Servers, signal: AbortSignal): Promise<CodedError[]> {
  const now = await readSettings(servers.target, signal);
  const findings: CodedError[] = [];
  for (const source of servers.sources)
    for (const [name, old] of await readSettings(source, signal))
      if (old !== now.get(name)) findings.push(dmErrors.settingDiffers([name, `"${old}"`, `"${now.get(name)}"`]));
  return findings;
}

async function readSettings({ pool }: Server, signal: AbortSignal): Promise<Map<string, string>> {
  const variable = async (name: string) => (await pool.query(`SHOW GLOBAL VARIABLES LIKE '${name}'`, signal)).rows[0]?.[1];
  // By its effect in winter and in summer, since SYSTEM, UTC and +00:00 may be one zone, and SYSTEM two.
  const offset = (day: string) => `TIMEDIFF(CONVERT_TZ('${day}', '+00:00', @@GLOBAL.time_zone), '${day}')`;
  const { rows } = await pool.query(`SELECT ${offset("2026-01-15 12:00:00")}, ${offset("2026-07-15 12:00:00")}`, signal);
  const offsets = new Set(
    rows[0]?.map((time) => time?.replace(/^(-?)(\d+:\d+).*/, (_, sign: string, rest: string) => (sign || "+") + rest)),
  );
  const modes = ((await variable("sql_mode")) ?? "").split(",").filter((mode) => !familyModes.includes(mode));
  return new Map([
    ["time_zone", [...offsets].join(" or ")],
    ["sql_mode", modes.toSorted().join()],
    ["transaction_isolation", (await variable("transaction_isolation")) ?? (await variable("tx_isolation")) ?? ""],
  ]);
}
