/** Shell steps that put directories, packages and files on a host. */
import { posix } from "node:path";
import { quote } from "../remote/quote.ts";
import { configCheckOf, type RenderedFile, type Renderer } from "../render/render.ts";
import { isForeign } from "../topology/fields.ts";
import { isExporter } from "../topology/instances.ts";
import type { Instance } from "../topology/types.ts";
import { groupsOf, type ShellStep, type Step, shell } from "./plan.ts";
import { refuseForeignUnit, type Systemd, unitFileOf } from "./systemd.ts";

/** An archive on the control machine. */
export interface Package {
  readonly path: string;
  readonly sizeBytes: number;
  /** A patch has none: it is unpacked over the installed files. */
  readonly version?: string;
}

/** In the order in which they are unpacked. */
export type PackagesOf = (instance: Instance) => readonly Package[];

/** The part of a `bin` directory that is the instance's own. The exporters of a host share theirs. */
export const programsIn = (bin: string, { role }: Instance): string => (isExporter(role) ? `${bin}/${role}` : bin);

/** Of the existing directories, only empty ones change their owner. */
export function makeDirectories({ sudo }: Systemd, paths: readonly string[]): ShellStep {
  const words = [...new Set(paths)].map(quote).join(" ");
  const outermost = [...new Set(paths)].filter((path) => !paths.some((other) => path.startsWith(`${other}/`)));
  return shell(
    `create ${outermost.join(", ")}`,
    `own() { ${sudo}chown "$(id -u):$(id -g)" "$1"; }`,
    `make() { [ -d "$1/" ] || { make "\${1%/*}"; mkdir "$1" 2>/dev/null || { ${sudo}mkdir "$1"; own "$1"; }; }; }`,
    `for dir in ${words}; do`,
    '  make "$dir"',
    `  [ -w "$dir" ] || [ -n "$(${sudo}ls -A -I lost+found "$dir")" ] || own "$dir"`,
    '  [ -w "$dir" ] || { echo "$dir holds files and is not writable by $(id -un)"; exit 1; }',
    "done",
  );
}

/** Uploads each package once, however many of the host's instances need it. */
export function unpackPackages(here: readonly Instance[], packagesOf: PackagesOf, binOf: (instance: Instance) => string): Step[] {
  const copies = groupsOf(here, (instance) => JSON.stringify(packagesOf(instance))).flatMap((users) =>
    packagesOf(users[0]).map((one, index) => ({ ...one, users, to: `${binOf(users[0])}/.${users[0].role}-${index}.tar.gz` })),
  );
  const unpack = ({ path, sizeBytes, version, users, to }: (typeof copies)[number]) => ({
    ...shell(
      `unpack ${posix.basename(path)} into ${users.map(binOf).join(", ")}`,
      ...users.map((user) => `tar --no-same-owner -xzf ${quote(to)} -C ${quote(binOf(user))}`),
      `rm ${quote(to)}`,
      ...(version === undefined ? [] : users.map((user) => `echo ${quote(version)} > ${quote(programsIn(binOf(user), user))}/.version`)),
      `find ${users.map(binOf).map(quote).join(" ")} -type f -exec sync {} +`,
    ),
    costMs: (users.length * sizeBytes) / 40_000,
  });
  return [...copies.map(({ path, to, sizeBytes }): Step => ({ kind: "upload", from: path, to, sizeBytes })), ...copies.map(unpack)];
}

/** The instance's files and its unit. */
export function writeFiles(systemd: Systemd, renderer: Renderer, instance: Instance, join: readonly Instance[] = []): ShellStep[] {
  if (isForeign(instance.role)) return [];
  const files = renderer.files(instance, { join });
  const unit = unitFileOf(systemd, instance);
  const names = files.map(({ path }) => path.replace(`${instance.deployDir}/`, ""));
  return [
    shell(`write ${names.join(", ")} in ${instance.deployDir}`, putFunction, ...files.map(put)),
    shell(
      `write ${instance.unit}`,
      refuseForeignUnit(systemd, instance),
      `text=${quote(renderer.unit(instance).content.trimEnd())}`,
      `if [ -r ${unit} ] && [ "$(<${unit})" = "$text" ]; then exit 0; fi`,
      `mkdir -p ${systemd.folder}`,
      `printf '%s\\n' "$text" | ${replaceUnit(systemd, instance)}`,
    ),
  ];
}

/** A shell command that replaces the unit with its standard input. */
export function replaceUnit(systemd: Systemd, instance: Instance): string {
  return `${systemd.sudo}sh -ec 'umask 022; cat > "$0~"; sync "$0~"; mv "$0~" "$0"' ${unitFileOf(systemd, instance)}`;
}

export function checkConfig(instance: Instance): ShellStep[] {
  const line = configCheckOf(instance);
  return line === undefined ? [] : [{ ...shell(`check the configuration of ${instance.role} ${instance.id}`, line), costMs: 300 }];
}

/** A file is never partly written, and never readable by others before it has its mode. */
const putFunction = `put() {
  if printf %s "$3" | cmp -s - "$1"; then chmod "$2" "$1"; return; fi
  mkdir -p "\${1%/*}"; (umask 077; printf %s "$3" > "$1~"); chmod "$2" "$1~"; sync "$1~"; mv "$1~" "$1"
}`;

const put = ({ path, mode, content }: RenderedFile) => `put ${quote(path)} ${mode.toString(8)} ${quote(content)}`;
