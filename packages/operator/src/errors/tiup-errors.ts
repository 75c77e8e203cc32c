import { define } from "@skein/base";

const common = { class: "operator", scope: "internal", level: "high" } as const;

/** The home folder, mirrors and components. */
export const tiupErrors = {
  noMirror: define({
    ...common,
    code: 80001,
    message: () => "no mirror is set",
    workaround: "Build one in a checkout of Skein with `./skein package --mirror DIR`, then run `tiup mirror set DIR`.",
  }),
  untrusted: define({
    ...common,
    code: 80002,
    message: (mirror: string) => `the keys of the mirror ${mirror} are not trusted yet`,
    workaround: "Run `tiup mirror set` with its address. Add `--root FILE` if you have its root.json from a safer source.",
  }),
  unreadable: define({
    ...common,
    code: 80003,
    message: (file: string, mirror: string) => `cannot read ${file} from the mirror ${mirror}`,
    workaround: "Check the address and the network. `tiup mirror set` selects another mirror.",
  }),
  damaged: define({
    ...common,
    code: 80004,
    message: (file: string, problem: string) => `${file} is damaged: ${problem}`,
    workaround: "Restore the file from a copy. If it belongs to the TiUP home, `tiup mirror set` writes it again.",
  }),
  badSignature: define({
    ...common,
    code: 80005,
    message: (file: string) => `${file} is not signed by enough trusted keys`,
    workaround: "If you replaced the mirror, trust its keys with `tiup mirror set`. Otherwise find out who changed the file.",
  }),
  expired: define({
    ...common,
    code: 80006,
    message: (file: string, date: string) => `manifest ${file} has expired at: ${date}`,
    workaround: "Check this machine's clock. The mirror's owner can extend its manifests with `tiup mirror renew`.",
  }),
  rolledBack: define({
    ...common,
    code: 80007,
    message: (file: string, found: number, expected: number) => `the mirror has version ${found} of ${file} instead of ${expected}`,
    workaround: "If the mirror was restored from a backup, accept that with `tiup mirror set`.",
  }),
  checksum: define({
    ...common,
    code: 80008,
    message: (file: string, expected: string, found: string) =>
      `validation failed for ${file}: sha256 checksum mismatch, expect: ${expected}, got: ${found}`,
    workaround: "Try again. If it fails again, copy the file to the mirror again; for snapshot.json, run `tiup mirror renew`.",
  }),
  unknownComponent: define({
    ...common,
    code: 80009,
    message: (component: string, mirror: string) => `unknown component ${component}: the mirror ${mirror} does not have it`,
    workaround: "`tiup list` shows the components and `tiup --help` the commands. `tiup mirror publish` adds a component.",
  }),
  unknownVersion: define({
    ...common,
    code: 80010,
    message: (version: string, platform: string, component: string, available: string) =>
      `version ${version} on ${platform} for component ${component} not found: unknown version (available: ${available})`,
    workaround: "`tiup list COMPONENT` shows all versions and their platforms.",
  }),
  badVersion: define({
    ...common,
    code: 80011,
    message: (version: string) => `version ${version} is not a valid SemVer string`,
    workaround: "Write it like v8.5.0.",
  }),
  badName: define({
    ...common,
    code: 80012,
    message: (what: string, name: string) => `${JSON.stringify(name)} is not a valid ${what}`,
    workaround: "Use letters, digits, `-`, `_` and `.`, and start with a letter or digit.",
  }),
  notEmpty: define({
    ...common,
    code: 80013,
    message: (folder: string) => `the target path '${folder}' is not an empty directory`,
    workaround: "Choose a new or empty folder.",
  }),
  readOnly: define({
    ...common,
    code: 80014,
    message: (mirror: string, reason: string) => `cannot change the mirror ${mirror}: ${reason}`,
    workaround: "Run the command on the mirror's folder, with its private keys in keys/, when no other command is changing it.",
  }),
  ownerExists: define({
    ...common,
    code: 80015,
    message: (owner: string) => `owner ${owner} exists, with this id or this key`,
    workaround: "Choose another id, and create a key for it with `tiup mirror genkey --name NAME`.",
  }),
  notOwner: define({
    ...common,
    code: 80016,
    message: (component: string) => `the key may not publish ${component}`,
    workaround: "Pass the key of the component's owner with --key. For a new component, run `tiup mirror grant ID` first.",
  }),
  versionExists: define({
    ...common,
    code: 80017,
    message: (component: string, version: string, platform: string) =>
      `the mirror already has ${component} ${version} for ${platform}, with different content`,
    workaround: "Publish it as a new version: hosts may already run this one.",
  }),
  badPackage: define({
    ...common,
    code: 80018,
    message: (file: string, problem: string) => `cannot use the package ${file}: ${problem}`,
    workaround: "A package is a .tar.gz file that contains its entry; `tar -tf` lists it. Check the free disk space too.",
  }),
  badKey: define({
    ...common,
    code: 80019,
    message: (file: string) => `cannot read the key ${file}`,
    workaround: "Create one with `tiup mirror genkey`, or name another with --key.",
  }),
  notInstalled: define({
    ...common,
    code: 80020,
    message: (component: string) => `component ${component} is not installed`,
    workaround: "`tiup list --installed --verbose` shows what is installed.",
  }),
  cannotWrite: define({
    ...common,
    code: 80021,
    message: (path: string) => `cannot write ${path}`,
    workaround: "Check the folder's permissions and the free disk space, then repeat the command.",
  }),
  cannotStart: define({
    ...common,
    code: 80022,
    message: (program: string) => `cannot start ${program}`,
    workaround: "Check that the file is executable. `tiup install --force COMPONENT` installs it again.",
  }),
  instanceRuns: define({
    ...common,
    code: 80023,
    message: (name: string, pid: number) => `${name} is still running as process ${pid}`,
    workaround: "Stop it, then repeat the command.",
  }),
} as const;
