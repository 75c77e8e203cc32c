/** Asks an instance's host why the instance is not ready. */
import type { Target } from "../plan/plan.ts";
import { isCoordinator, isMember } from "../plan/roles.ts";
import { systemdOf } from "../plan/systemd.ts";
import type { Host } from "../remote/host.ts";
import { quote } from "../remote/quote.ts";
import { addressOf, instancesOf } from "../topology/instances.ts";
import type { Instance, Topology } from "../topology/types.ts";

export interface Diagnosis {
  hasExited(instance: Instance): Promise<boolean>;
  /** The end of its logs, and the ports that it needs but cannot reach. */
  explain(instance: Instance): Promise<string>;
}

export function createDiagnosis(topology: Topology, hostOf: (target: Target) => Host): Diagnosis {
  const ask = async (instance: Instance, lines: readonly string[]) => (await hostOf(instance).run(lines.join("\n"))).stdout;
  return {
    hasExited: async (instance) =>
      /=(auto-restart|failed|dead)/.test(await ask(instance, [`${systemdOf(topology).query} show -p SubState ${quote(instance.unit)}`])),
    explain: (instance) => {
      const needed = isMember(instance) ? instancesOf(topology).filter((other) => isCoordinator(other) && other.id !== instance.id) : [];
      const probes = needed.flatMap(({ role, host, port, ports }) =>
        (isCoordinator(instance) ? ports : [port]).map((each) => {
          const problem = `  ${instance.host} cannot reach ${role} at ${addressOf(host, each)} (it is down, or a firewall blocks the port)`;
          return `timeout 2 bash -c ': <"$0"' ${quote(`/dev/tcp/${host}/${each}`)} || echo ${quote(problem)} &`;
        }),
      );
      const logs = `${quote(`${instance.logDir}/${instance.role}`)}{,_stdout,_stderr}.log`;
      // Lines on stderr have no time of their own, and may be from an earlier failure.
      const excerpt = `echo "  $f, last written $(date -r "$f" '+%F %T'):" && tail -n 4 "$f" | cut -c 1-400 | sed 's/^/  | /'`;
      return ask(instance, [...probes, "wait", `for f in ${logs}; do [ -s "$f" ] && ${excerpt}; done`]);
    },
  };
}
