/** What planning needs to know about a host, gathered by one script that changes nothing. */
import { quote } from "../remote/quote.ts";
import type { Instance, Topology } from "../topology/types.ts";
import { rootsOf } from "./deletion.ts";
import { isCoordinator } from "./roles.ts";
import { ownsUnit, systemdOf, unitFileOf } from "./systemd.ts";

export interface HostFacts {
  readonly os: string;
  readonly arch: string;
  /** Programs and libraries. */
  readonly missing: readonly string[];
  readonly listening: readonly number[];
  /** The instances' directories that hold files. */
  readonly occupied: readonly string[];
  /** Instance ids. One that keeps crashing is not stopped. */
  readonly stopped: readonly string[];
  /** The instances' units that exist, and those among them that run from another directory. */
  readonly units: readonly string[];
  readonly foreignUnits: readonly string[];
}

/** What the Node in each package is linked to, besides glibc. A minimal Debian has no libatomic. */
export const nodeLibraries = ["libstdc++", "libatomic"];

/** Prints nothing if the host lacks it. */
export const findLibrary = (name: string): string => `PATH=$PATH:/usr/sbin:/sbin ldconfig -p | grep -F ${name}.so`;

export function surveyScript(topology: Topology, here: readonly Instance[]): string {
  const systemd = systemdOf(topology);
  return [
    'echo "os $(uname -s)"; echo "arch $(uname -m)"',
    'for program in systemctl tar gzip flock find; do command -v $program >/dev/null || echo "missing $program"; done',
    ...nodeLibraries.map((name) => `[ -n "$(${findLibrary(name)})" ] || echo "missing ${name}"`),
    // State 0A is LISTEN.
    `sed -n 's/^ *[0-9]*: [0-9A-F]*:\\([0-9A-F]*\\) [0-9A-F:]* 0A .*/port 0x\\1/p' /proc/net/tcp /proc/net/tcp6`,
    `for dir in ${[...new Set(here.flatMap(rootsOf))].map(quote).join(" ")}; do`,
    '  [ ! -e "$dir" ] || [ -z "$(ls -A -I lost+found "$dir" 2>&1)" ] || echo "occupied $dir"',
    "done",
    ...here.flatMap((one) => [
      `[[ $(${systemd.query} is-active ${quote(one.unit)}) =~ ^(activ|reloading) ]] || echo stopped ${quote(one.id)}`,
      `[ ! -e ${unitFileOf(systemd, one)} ] || echo unit ${quote(one.unit)}`,
      `[ ! -e ${unitFileOf(systemd, one)} ] || ${ownsUnit(systemd, one)} || echo foreign ${quote(one.unit)}`,
    ]),
  ].join("\n");
}

export function parseSurvey(output: string): HostFacts {
  const lines = output.split("\n");
  const values = (key: string) => lines.filter((line) => line.startsWith(`${key} `)).map((line) => line.slice(key.length + 1));
  return {
    os: values("os")[0] ?? "",
    arch: values("arch")[0] ?? "",
    missing: values("missing"),
    listening: values("port").map(Number),
    occupied: values("occupied"),
    stopped: values("stopped"),
    units: values("unit"),
    foreignUnits: values("foreign"),
  };
}

/** Which existing units an installation may overwrite. */
export type Replaces = "none" | "own" | "all";

/** Why these instances cannot be installed on the host. */
export function obstaclesOf(facts: HostFacts, here: readonly Instance[], replaces: Replaces): string[] {
  return [
    ...facts.missing.map((name) => `${name} is not installed`),
    ...here.flatMap(({ role, ports }) =>
      ports.filter((port) => facts.listening.includes(port)).map((port) => `port ${port} of ${role} is in use`),
    ),
    ...{ none: facts.units, own: facts.foreignUnits, all: [] }[replaces].map((unit) => `${unit} belongs to another deployment`),
  ];
}

/** Why these instances cannot join an existing cluster: with old data, a coordinator would start as the member it once was. */
export function joinObstaclesOf({ occupied }: HostFacts, here: readonly Instance[]): string[] {
  return here
    .filter(isCoordinator)
    .flatMap(({ role, dataDirs }) =>
      dataDirs.filter((dir) => occupied.includes(dir)).map((dir) => `a new ${role} needs an empty data directory, but ${dir} holds files`),
    );
}
