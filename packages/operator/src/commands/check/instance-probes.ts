/** Checks of what a host's instances need: programs, ports, directories and disks. */
import { systemdOf, unitFileOf } from "../../plan/systemd.ts";
import { quote } from "../../remote/quote.ts";
import type { Instance, Topology } from "../../topology/types.ts";
import { type Finding, fail, type Probe, pass, warn } from "./finding.ts";

const freeGibMin = 1;
const syncCount = 200;
const syncMsMax = 10;

export function instanceProbes(
  topology: Topology,
  instances: readonly Instance[],
  options: { isDeployed: boolean; measuresDisk: boolean },
): Probe[] {
  const dirs = [...new Set(instances.flatMap(({ deployDir, dataDirs, logDir }) => [deployDir, ...dataDirs, logDir]))].map(quote);
  const units = instances.map((instance) => unitFileOf(systemdOf(topology), instance));
  const programs = ["tar", "gzip", ...(instances.some(({ spec }) => spec.numa_node || spec.numa_cores) ? ["numactl"] : [])];
  const placement = options.isDeployed
    ? [requireAll("permission", dirs, '[ -w "$it" ]', "is missing or not writable", "all directories are writable")]
    : [
        requireAll("exist", [...dirs, ...units], '[ -z "$(ls -A "$it")" ]', "already exists", "no directory or unit is in use"),
        freePorts(instances),
      ];
  return [
    requireAll("command", programs, 'command -v "$it"', "is not installed", `${programs.join(", ")} are installed`),
    ...placement,
    disks(instances),
    ...instances.filter(({ role }) => role === "tikv").flatMap(({ dataDirs }) => dataDirs.map(mountOptions)),
    ...(options.measuresDisk ? [...new Set(instances.flatMap(({ dataDirs }) => dataDirs))].map(syncTime) : []),
  ];
}

function requireAll(name: string, words: readonly string[], condition: string, problem: string, success: string): Probe {
  return {
    script: `for it in ${words.join(" ")}; do ${condition} >/dev/null || echo "$it"; done`,
    judge: (output) => (output === "" ? [pass(name, success)] : output.split("\n").map((it) => fail(name, `${it} ${problem}`))),
  };
}

function freePorts(instances: readonly Instance[]): Probe {
  const ports = instances.flatMap((instance) => instance.ports);
  return {
    // State 0A is LISTEN.
    script: "grep -h ' 0A ' /proc/net/tcp /proc/net/tcp6",
    judge: (output) => {
      const listening = [...output.matchAll(/^ *\d+: \w+:(\w+)/gm)].map(([, port = ""]) => Number.parseInt(port, 16));
      const taken = ports
        .filter((port) => listening.includes(port))
        .map((port) => fail("listening-port", `port ${port} is already in use`));
      return taken.length > 0 ? taken : [pass("listening-port", `free: ${ports.join(", ")}`)];
    },
  };
}

/** Sets `$dir` to the directory or its nearest existing parent. */
const nearest = (dir: string) => `dir=${quote(dir)}; until [ -e "$dir" ]; do dir=$(dirname "$dir"); done`;

function disks(instances: readonly Instance[]): Probe {
  const uses = instances.flatMap(({ id, role, deployDir, dataDirs }) => [
    { dir: deployDir, stores: [] },
    ...dataDirs.map((dir) => ({ dir, stores: role === "tikv" ? [id] : [] })),
  ]);
  return {
    script: uses.map(({ dir }) => `${nearest(dir)}; echo "> $(df -k --output=fstype,avail,target "$dir" | tail -n 1)"`).join("\n"),
    judge: (output) => {
      const lines = output.split("\n");
      const mounts = new Map<string, Mount>();
      for (const [index, { dir, stores }] of uses.entries()) {
        const [, type = "unreadable", freeKib = "0", path = dir] = /^> (\S+) +(\d+) (.*)$/.exec(lines[index] ?? "") ?? [];
        mounts.set(path, { path, type, freeGib: Number(freeKib) / 2 ** 20, stores: [...(mounts.get(path)?.stores ?? []), ...stores] });
      }
      return [...mounts.values()].map(judgeMount);
    },
  };
}

interface Mount {
  readonly path: string;
  readonly type: string;
  readonly freeGib: number;
  readonly stores: readonly string[];
}

function judgeMount({ path, type, freeGib, stores }: Mount): Finding {
  const facts = `${path} (${type}) has ${freeGib.toFixed(1)} GiB free`;
  if (freeGib < freeGibMin) return fail("disk", `${facts}; at least ${freeGibMin} GiB is needed`);
  if (stores.length > 1) return warn("disk", `${facts}; the stores ${stores.join(", ")} share it`);
  return type === "ext4" || type === "xfs" ? pass("disk", facts) : warn("disk", `${facts}; ext4 or xfs is recommended`);
}

function mountOptions(dir: string): Probe {
  return {
    script: `${nearest(dir)}; findmnt -n -o FSTYPE,OPTIONS -T "$dir" | tail -n 1`,
    judge: (output) => {
      const [type, ...options] = output.split(/[\s,]+/);
      const missing = ["noatime", ...(type === "ext4" ? ["nodelalloc"] : [])].filter((option) => !options.includes(option));
      return missing.length === 0 ? [] : [warn("disk", `the file system of ${dir} should be mounted with ${missing.join(",")}`)];
    },
  };
}

function syncTime(dir: string): Probe {
  return {
    script: `${nearest(dir)}; file=$(mktemp -p "$dir") || exit; trap 'rm -f "$file"' EXIT
dd if=/dev/zero of="$file" bs=4k count=${syncCount} oflag=dsync 2>&1`,
    judge: (output) => {
      const ms = (Number(/copied, (\S+) s/.exec(output)?.[1]) * 1000) / syncCount;
      if (!output.includes(`${syncCount}+0 records out`)) return [fail("disk-sync", `cannot write a test file for ${dir}`)];
      return [(ms > syncMsMax ? warn : pass)("disk-sync", `a durable write to ${dir} takes ${ms.toFixed(2)} ms`)];
    },
  };
}
