/** `tiup mirror clone` and `merge`: packages are verified with the source's keys and signed with the target's. */
import { join, resolve } from "node:path";
import { CommandLineError, type Flag } from "@skein/base";
import { selectForClone } from "../../mirror/core/clone-selection.ts";
import { editMirror, initMirror, isMirror, type MirrorEditor } from "../../mirror/editor.ts";
import { writeInstaller } from "../../mirror/installer.ts";
import { type Key, readPrivateKeys } from "../../mirror/keys.ts";
import { openFolder, type Release, type Repository } from "../../mirror/repository.ts";
import { fetchChunks } from "../../mirror/source.ts";
import { mirrorAddress } from "../../mirror/trust.ts";
import { repositoryOf } from "../install.ts";
import { print } from "../session.ts";
import type { Command, Context } from "./command.ts";

const cloneFlags: readonly Flag[] = [
  { name: "full", short: "f", kind: "bool", about: "Copy every version of every component" },
  { name: "os", short: "o", kind: "strings", about: "Operating systems (default linux,darwin)" },
  { name: "arch", short: "a", kind: "strings", about: "Architectures (default amd64,arm64)" },
  { name: "prefix", kind: "bool", about: "Match versions by prefix, such as v8.5" },
  // Accepted for existing scripts; packages are copied one at a time.
  { name: "jobs", kind: "int", about: "", isHidden: true },
];

/** Every other long flag in `argv` names a component, which is checked once the mirror is open. */
export function cloneCommand(argv: readonly string[]): Command {
  const named = argv
    .flatMap((word) => /^--([^=]+)/.exec(word)?.[1] ?? [])
    .filter((name) => name !== "help" && !cloneFlags.some((flag) => flag.name === name));
  return {
    usage: "clone <folder> [version...] [--<component> versions]",
    about: "Copy the mirror, or part of it, for use without a network",
    examples: ["tiup mirror clone offline v8.5.0 --os linux --arch amd64", "tiup mirror clone offline --dm-master v8.5.0 --dmctl all"],
    argCount: [1, Infinity],
    flags: [...cloneFlags, ...named.map((name): Flag => ({ name, kind: "strings", about: "", isHidden: true }))],
    run: (context) => clone(context, named),
  };
}

async function clone(context: Context, named: readonly string[]): Promise<void> {
  const { world, args, list, isSet } = context;
  const folder = resolve(args[0] ?? "");
  const versions = isSet("full") ? ["all"] : args.slice(1);
  if (versions.length + named.length === 0) throw new CommandLineError("name a version or a component, or use --full");
  const source = await repositoryOf(context);
  if (source.address === folder) throw new CommandLineError(`cannot clone ${folder} into itself`);
  for (const name of named) await source.component(name);
  const listOr = (flag: string, ...fallback: string[]) => (list(flag).length > 0 ? list(flag) : fallback);
  const releases = selectForClone(await allReleases(source), {
    platforms: listOr("os", "linux", "darwin").flatMap((os) => listOr("arch", "amd64", "arm64").map((arch) => `${os}/${arch}`)),
    versions,
    versionsByComponent: new Map(named.map((name) => [name, list(name)])),
    isPrefix: isSet("prefix"),
  });
  if (!(await isMirror(world, folder))) await initMirror(world, folder);
  await editMirror(world, folder, async (editor) => {
    await editor.ensureOwner("mirror");
    await copy(context, source, releases, editor, editor.keys);
  });
  await writeInstaller(world.disk, folder);
  print(context, `Cloned to ${folder}. On the control machine, run its local_install.sh or \`tiup mirror set\`.`);
}

export const mergeCommand: Command = {
  usage: "merge <folder>...",
  about: "Add the packages of other mirrors to the current one",
  argCount: [1, Infinity],
  async run(context) {
    const { world, env, home, args } = context;
    const ownKeys = await readPrivateKeys(world.disk, join(home, "keys"));
    await editMirror(world, await mirrorAddress(world.disk, env), async (editor) => {
      for (const folder of args) {
        const source = await openFolder(world, resolve(folder));
        await copy(context, source, await allReleases(source), editor, [...ownKeys, ...editor.keys]);
      }
    });
  },
};

async function allReleases(source: Repository): Promise<Release[]> {
  const releases: Release[] = [];
  for (const name of source.names) releases.push(...(await source.component(name)).releases);
  return releases;
}

async function copy(
  context: Context,
  source: Repository,
  releases: readonly Release[],
  editor: MirrorEditor,
  keys: readonly Key[],
): Promise<void> {
  for (const release of releases) {
    context.signal.throwIfAborted();
    print(context, `Copying ${release.component} ${release.version} for ${release.platform}`);
    const { description, hidden, standalone } = await source.component(release.component);
    const content = fetchChunks(context.world, source.address, release.url, context.signal);
    await editor.publish({ ...release, description, hidden, standalone, content }, keys);
  }
}
