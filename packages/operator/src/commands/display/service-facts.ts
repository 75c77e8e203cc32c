/** What a host itself knows about its instances. */
import { systemdOf } from "../../plan/systemd.ts";
import { quote } from "../../remote/quote.ts";
import type { Instance, Topology } from "../../topology/types.ts";

export interface ServiceFacts {
  readonly isInstalled: boolean;
  /** systemd's word: `active`, `inactive`, `failed`… */
  readonly state: string;
  /** By systemd, since the last start by a command. */
  readonly restarts: number;
  readonly uptimeS: number | undefined;
  readonly memoryBytes: number | undefined;
  /** Undefined if another tool installed the instance. */
  readonly version: string | undefined;
}

export function serviceFactsScript(topology: Topology, instances: readonly Instance[]): string {
  return `report() {
  unit=$(${systemdOf(topology).query} show -p LoadState -p ActiveState -p NRestarts -p MainPID -p ActiveEnterTimestampMonotonic "$1") || exit
  echo "$unit"
  [[ $unit =~ MainPID=([0-9]+) ]] && grep -s ^VmRSS "/proc/\${BASH_REMATCH[1]}/status"
  version=; read -r version <"$2/bin/.version"
  read -r now _ </proc/uptime
  printf 'Version=%s\\nNow=%s\\n\\n' "$version" "$now"
}
${instances.map(({ unit, deployDir }) => `report ${quote(unit)} ${quote(deployDir)}`).join("\n")}`;
}

/** In the order of the script's instances. */
export function parseServiceFacts(output: string): ServiceFacts[] {
  return output
    .trim()
    .split("\n\n")
    .map((block) => {
      const field = (name: string) => new RegExp(`^${name}[=:][ \t]*(\\S+)`, "m").exec(block)?.[1];
      const state = field("ActiveState") ?? "unknown";
      const uptimeS = Math.max(0, Math.floor(Number(field("Now")) - Number(field("ActiveEnterTimestampMonotonic")) / 1e6));
      return {
        isInstalled: field("LoadState") !== "not-found",
        state,
        restarts: Number(field("NRestarts") ?? 0),
        uptimeS: state === "active" ? uptimeS : undefined,
        memoryBytes: Number(field("VmRSS")) * 1024 || undefined,
        version: field("Version"),
      };
    });
}
