/** Which ports each host has to reach, and how that is tested. */
import { quote } from "../../remote/quote.ts";
import { addressOf } from "../../topology/instances.ts";
import type { Instance, Role } from "../../topology/types.ts";
import { distinct } from "../each-host.ts";
import { type Finding, fail, type Probe, pass } from "./finding.ts";

export interface Route {
  readonly role: Role;
  readonly host: string;
  readonly port: number;
}

export const connectSecondsMax = 3;

const callees: Partial<Record<Role, readonly Role[]>> = {
  "dm-master": ["dm-master", "dm-worker"],
  "dm-worker": ["dm-master"],
  pd: ["pd"],
  tikv: ["pd", "tikv"],
  tidb: ["pd", "tikv"],
  grafana: ["prometheus"],
  alertmanager: ["alertmanager"],
};

export function routesBetween(callers: readonly Instance[], targets: readonly Instance[]): Route[] {
  const routes = callers.flatMap((caller) =>
    targets
      .filter(({ host }) => host !== caller.host)
      .flatMap((target) => portsUsed(caller.role, target).map((port) => ({ role: target.role, host: target.host, port }))),
  );
  return distinct(routes, ({ host, port }) => [host, port]);
}

function portsUsed(caller: Role, { role, port, statusPort, spec }: Instance): number[] {
  if (caller === "prometheus") return [statusPort];
  if (!callees[caller]?.includes(role)) return [];
  const peerPort = spec.peer_port ?? spec.cluster_port;
  return caller === role && peerPort !== undefined ? [port, peerPort] : [port];
}

export function routeProbe(routes: readonly Route[]): Probe {
  const attempt = `if said=$(timeout ${connectSecondsMax} bash -c ': <>"/dev/tcp/$0/$1"' "$1" "$2" 2>&1); then said=open; fi; echo "$0 \${said##*: }"`;
  const words = routes.map(({ host, port }, index) => `${index} ${quote(host)} ${port}`);
  return {
    script: `echo ${words.join(" ")} | xargs -r -n 3 -P 64 bash -c ${quote(attempt)}`,
    judge: (output) => {
      const answers = new Map([...output.matchAll(/^(\d+) (.*)$/gm)].map(([, index, answer]) => [Number(index), answer]));
      return judgeRoutes(
        routes,
        routes.map((_, index) => answers.get(index) || "timed out"),
      );
    },
  };
}

/** Each answer is `open`, or the reason why the connection failed. */
export function judgeRoutes(routes: readonly Route[], answers: readonly string[]): Finding[] {
  const problems = routes.flatMap(({ role, host, port }, index) => {
    const [target, answer = ""] = [`${role} at ${addressOf(host, port)}`, answers[index]];
    if (answer === "open") return [];
    return fail("connectivity", `cannot reach ${target}: ${/refused/i.test(answer) ? "rejected by a firewall, or not listening" : answer}`);
  });
  return problems.length > 0 || routes.length === 0 ? problems : [pass("connectivity", `reaches every port it needs (${routes.length})`)];
}

/**
 * Listens on the ports of instances that do not exist yet, because a closed port looks the same as a firewall that rejects.
 * Prints the listeners' process IDs. They end by themselves if the operator dies.
 */
export function listenScript(ports: readonly number[], seconds: number): string {
  return `listen=$(command -v systemd-socket-activate || command -v /usr/lib/systemd/systemd-activate) || { echo 'systemd-socket-activate is missing' >&2; exit 1; }
is_listening() { grep -qs ":$(printf %04X "$1") [0:]* 0A " /proc/net/tcp /proc/net/tcp6; }
for port in ${ports.join(" ")}; do
  is_listening "$port" && continue
  timeout ${seconds} "$listen" --accept -l "$port" /bin/true </dev/null &>/dev/null &
  until is_listening "$port"; do kill -0 $! || continue 2; sleep 0.02; done
  echo $!
done`;
}
