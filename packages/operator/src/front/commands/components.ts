/** Commands that change what is installed in the home. */
import { basename, dirname, join } from "node:path";
import { CommandLineError, type Flag } from "@skein/base";
import { tiupErrors } from "../../errors/tiup-errors.ts";
import { componentFolder, componentsFolder, installedVersions, linkProgram, removeComponent } from "../../home/components.ts";
import { exists, listIfPresent } from "../../home/files.ts";
import { selectVersion } from "../../home/version.ts";
import type { Repository } from "../../mirror/repository.ts";
import { type ComponentSpec, parseSpec } from "../core/invocation.ts";
import { install, repositoryOf, requireInstalled } from "../install.ts";
import { print } from "../session.ts";
import type { Command, Context } from "./command.ts";

const forceFlag: Flag = { name: "force", kind: "bool", about: "Replace a version that is already installed" };

async function installAndReport(context: Context, repository: Repository, spec: ComponentSpec): Promise<string> {
  const { version, program, isNew } = await install(context, repository, spec, context.isSet("force"));
  print(context, `component ${spec.name} version ${version} is ${isNew ? "now" : "already"} installed`);
  return program;
}

/** Without tiup, which only `--self` touches. */
async function installedNames({ world, home }: Context): Promise<string[]> {
  const names = [];
  for (const name of await listIfPresent(world.disk, componentsFolder(home)))
    if (name !== "tiup" && !name.startsWith(".") && (await installedVersions(world.disk, home, name)).length > 0) names.push(name);
  return names;
}

function requireSelection({ args, isSet }: Context): void {
  if (args.length === 0 && !isSet("all") && !isSet("self")) throw new CommandLineError("name a component, or use --all or --self");
}

export const installCommand: Command = {
  usage: "install <component>[:version]...",
  about: "Install components, by default their newest stable version",
  argCount: [1, Infinity],
  flags: [forceFlag],
  async run(context) {
    const repository = await repositoryOf(context);
    for (const spec of context.args.map(parseSpec)) await installAndReport(context, repository, spec);
  },
};

export const updateCommand: Command = {
  usage: "update [component[:version]...]",
  about: "Install the newest version of components, or of tiup itself",
  argCount: [0, Infinity],
  flags: [
    { name: "all", kind: "bool", about: "Update all installed components" },
    { name: "self", kind: "bool", about: "Update tiup, including its built-in dm, cluster and playground" },
    { name: "nightly", kind: "bool", about: "Use nightly builds" },
    forceFlag,
  ],
  async run(context) {
    const { args, isSet, world, home, env } = context;
    requireSelection(context);
    const repository = await repositoryOf(context);
    const channel = isSet("nightly") ? "nightly" : "";
    const specs = args.map(parseSpec);
    for (const name of isSet("all") ? await installedNames(context) : []) {
      if (repository.names.includes(name)) specs.push({ name, version: "" });
      else print(context, `component ${name} is not in the mirror; skipped`);
    }
    for (const { name, version } of specs) await installAndReport(context, repository, { name, version: version || channel });
    if (isSet("self")) {
      const program = await installAndReport(context, repository, { name: "tiup", version: channel });
      const bin = dirname(await linkProgram(world, home, "tiup", program));
      if (env.PATH?.split(":")[0] !== bin) print(context, `To use it, put it first on your PATH: export PATH="${bin}:$PATH"`);
    }
    print(context, "Updated successfully!");
  },
};

export const uninstallCommand: Command = {
  usage: "uninstall [component[:version]...]",
  about: "Remove installed components; clusters, keys and data are kept",
  argCount: [0, Infinity],
  flags: [
    { name: "all", kind: "bool", about: "Remove all versions of the named components, or of all components" },
    { name: "self", kind: "bool", about: "Remove the copy of tiup in the home" },
  ],
  async run(context) {
    const { args, isSet, world, home } = context;
    requireSelection(context);
    const folders = new Map<string, readonly string[]>();
    for (const word of args.length === 0 && isSet("all") ? await installedNames(context) : args) {
      const { name, version } = parseSpec(word);
      if (name === "tiup" && version === "") throw new CommandLineError("use `tiup uninstall --self` to remove tiup");
      if (version === "" && !isSet("all"))
        throw new CommandLineError(`name a version, or remove all with \`tiup uninstall ${name} --all\``);
      const installed = await installedVersions(world.disk, home, name);
      const versions = installed.filter((each) => version === "" || each === selectVersion(installed, version));
      if (versions.length === 0) throw tiupErrors.notInstalled([word]);
      folders.set(
        word,
        versions.map((each) => componentFolder(home, name, each)),
      );
    }
    if (isSet("self")) {
      if (!(await exists(world.disk, join(home, "bin/tiup")))) throw tiupErrors.notInstalled([`tiup in ${home}`]);
      folders.set("tiup", [join(home, "bin/tiup"), componentFolder(home, "tiup")]);
    }
    for (const [word, paths] of folders) {
      for (const path of paths) await removeComponent(world.disk, path);
      print(context, `Uninstalled component \`${word}\` successfully!`);
    }
  },
};

export const linkCommand: Command = {
  usage: "link <component>[:version]",
  about: "Link an installed component's program into the home's bin folder",
  argCount: [1, 1],
  async run(context) {
    const { program } = await requireInstalled(context, parseSpec(context.args[0] ?? ""));
    print(context, `${await linkProgram(context.world, context.home, basename(program), program)} -> ${program}`);
  },
};

export const unlinkCommand: Command = {
  usage: "unlink <component>[:version]",
  about: "Remove the link that `tiup link` made",
  argCount: [1, 1],
  async run(context) {
    const { program } = await requireInstalled(context, parseSpec(context.args[0] ?? ""));
    const link = join(context.home, "bin", basename(program));
    await context.world.disk.remove(link);
    print(context, `Removed ${link}`);
  },
};
