/** Checks of a host's hardware and operating system. */
import { findLibrary, nodeLibraries } from "../../plan/survey.ts";
import { quote } from "../../remote/quote.ts";
import type { GlobalOptions } from "../../topology/types.ts";
import { type Finding, fail, type Probe, pass, warn } from "./finding.ts";

const coresMin = 16;
/** What the kernel leaves of 32 GiB. */
const memoryGibMin = 30;
const hugePages = "/sys/kernel/mm/transparent_hugepage/enabled";
const governors = "/sys/devices/system/cpu/cpu*/cpufreq/scaling_governor";
const linkMbitMin = 1000;

const isOlder = (version: string, least: string) => version.localeCompare(least, "en", { numeric: true }) < 0;

/** What the Node in each package needs. */
const runtimeProbes = [
  probe("uname -r", (kernel) =>
    isOlder(kernel, "4.18") ? warn("kernel", `Linux ${kernel} is unsupported; use 4.18 or later`) : pass("kernel", `Linux ${kernel}`),
  ),
  probe("getconf GNU_LIBC_VERSION", (glibc) =>
    isOlder(glibc, "glibc 2.28")
      ? fail("libraries", `${glibc || "no glibc"}; the servers need glibc 2.28 or later`)
      : pass("libraries", glibc),
  ),
  ...nodeLibraries.map((name) =>
    probe(findLibrary(name), (found) =>
      found === "" ? fail("libraries", `${name} is not installed`) : pass("libraries", `${name} is installed`),
    ),
  ),
];

const networkProbes = [
  probe("grep -H . /sys/class/net/*/speed", (speeds) => {
    // Virtual interfaces report -1 or nothing.
    const slow = [...speeds.matchAll(/([^/]+)\/speed:([1-9]\d*)/g)].filter(([, , mbit]) => Number(mbit) < linkMbitMin);
    return slow.length === 0
      ? pass("network", "no link is slower than 1 Gbit/s")
      : warn("network", `${slow.map(([, name, mbit]) => `${name} runs at ${mbit} Mbit/s`).join(", ")}; 1 Gbit/s is recommended`);
  }),
  probe("systemctl is-active irqbalance", (state) =>
    state === "active"
      ? pass("service", "irqbalance is running")
      : warn("service", "irqbalance is not running; one core may get all interrupts"),
  ),
  probe("systemctl is-active firewalld", (state) =>
    state === "active"
      ? warn("service", "firewalld is running; it must also admit the cluster's clients")
      : pass("service", "firewalld is not running"),
  ),
];

/** System services get their limits from their units and need no session. User services depend on the user's manager for both. */
export function serviceProbes({ systemd_mode, user }: GlobalOptions): Probe[] {
  const isSystem = systemd_mode === "system";
  const remedy = isSystem ? "fs.nr_open" : "LimitNOFILE of user@.service";
  const limits = probe(isSystem ? "cat /proc/sys/fs/nr_open" : "systemctl --user show -p DefaultLimitNOFILE --value", (count) => {
    if (count === "") return fail("limits", isSystem ? "cannot read fs.nr_open" : "`systemctl --user` fails; sshd must use pam_systemd");
    const facts = `a service may open ${count} files`;
    return Number(count) < 1_000_000 ? warn("limits", `${facts}; raise ${remedy} to 1000000`) : pass("limits", facts);
  });
  const name = quote(user);
  const linger = probe(`id ${name} >/dev/null && [ ! -e /var/lib/systemd/linger/${name} ] && echo off`, (state) =>
    state === "off"
      ? {
          ...fail("linger", `the services would stop at logout; run \`loginctl enable-linger ${user}\``),
          fix: `loginctl enable-linger ${name}`,
        }
      : pass("linger", "the services will keep running after logout"),
  );
  return isSystem ? [limits] : [limits, linger];
}

export function systemProbes(enforced: { readonly cpu: boolean; readonly memory: boolean }): Probe[] {
  return [
    probe('. /etc/os-release; echo "$PRETTY_NAME, $(uname -m)"', (system) =>
      /(x86_64|aarch64)$/.test(system) ? pass("os-version", `OS is ${system}`) : fail("os-version", `${system} is not x86_64 or aarch64`),
    ),
    probe("[ -d /run/systemd/system ] && systemctl --version | head -n 1", (version) =>
      version === "" ? fail("service", "systemd is not running") : pass("service", version),
    ),
    probe("nproc", (cores) =>
      enforced.cpu && Number(cores) < coresMin
        ? fail("cpu-cores", `${cores} cores; ${coresMin} are recommended`)
        : pass("cpu-cores", `${cores} cores`),
    ),
    probe("grep MemTotal /proc/meminfo | tr -dc 0-9", (kib) => {
      const gib = Number(kib) / 2 ** 20;
      const size = `${gib.toFixed(1)} GiB`;
      return enforced.memory && gib < memoryGibMin ? fail("memory", `${size}; 32 GiB are recommended`) : pass("memory", size);
    }),
    probe("tail -n +2 /proc/swaps", (areas) =>
      areas === "" ? pass("swap", "swap is off") : warn("swap", "swap is on; a server that is swapped out misses heartbeats"),
    ),
    probe(`cat ${governors} | grep -v -m 1 performance`, (governor) =>
      governor === ""
        ? pass("cpu-governor", "no power-saving governor")
        : {
            ...warn("cpu-governor", `the governor is ${governor}; use performance`),
            fix: writeAtBoot("governor", governors, "performance"),
          },
    ),
    probe(`cat ${hugePages}`, (modes) =>
      modes.includes("[always]")
        ? { ...warn("thp", "transparent huge pages cause latency spikes; turn them off"), fix: writeAtBoot("thp", hugePages, "never") }
        : pass("thp", "transparent huge pages are not forced"),
    ),
    probe("cat /sys/fs/selinux/enforce", (enforcing) =>
      enforcing === "1"
        ? warn("selinux", "SELinux is enforcing; its policy must let systemd run the deployed programs")
        : pass("selinux", "SELinux is not enforcing"),
    ),
    ...runtimeProbes,
    ...networkProbes,
    sysctl("fs.file-max", "at least", 1_000_000),
    sysctl("net.core.somaxconn", "at least", 32_768),
    sysctl("vm.swappiness", "at most", 0),
    sysctl("vm.overcommit_memory", "at most", 1),
  ];
}

/** The host read its clock between `sentMs` and `receivedMs`, so only a time outside that span proves an offset. */
export function judgeClock(hostMs: number, sentMs: number, receivedMs: number): Finding {
  const offsetMs = Math.max(hostMs - receivedMs, sentMs - hostMs);
  return offsetMs > 500
    ? warn("ntp", `the clock is ${(offsetMs / 1000).toFixed(1)} s ${hostMs > sentMs ? "ahead of" : "behind"} this machine's`)
    : pass("ntp", "the clock agrees with this machine's");
}

function probe(script: string, judge: (output: string) => Finding): Probe {
  return { script, judge: (output) => [judge(output)] };
}

function sysctl(key: string, bound: "at least" | "at most", wanted: number): Probe {
  const file = `/proc/sys/${key.replaceAll(".", "/")}`;
  return probe(`cat ${file}`, (value) => {
    if (value === "") return warn("sysctl", `cannot read ${key}`);
    if (bound === "at least" ? Number(value) >= wanted : Number(value) <= wanted) return pass("sysctl", `${key} = ${value}`);
    const fix = `echo ${wanted} >${file} && echo '${key} = ${wanted}' >/etc/sysctl.d/99-tiup-${key}.conf`;
    return { ...warn("sysctl", `${key} = ${value}; should be ${bound} ${wanted}`), fix };
  });
}

function writeAtBoot(name: string, files: string, value: string): string {
  return `echo ${value} | tee ${files} && echo ${quote(`w ${files} - - - - ${value}`)} >/etc/tmpfiles.d/tiup-${name}.conf`;
}
