import { installedVersions } from "../../home/components.ts";
import { selectVersion } from "../../home/version.ts";
import type { Component, Release, Repository } from "../../mirror/repository.ts";
import { repositoryOf } from "../install.ts";
import { type Command, type Context, formatFlag, report, tableOf } from "./command.ts";

export const listCommand: Command = {
  usage: "list [component]",
  about: "List the mirror's components, or the versions of one",
  argCount: [0, 1],
  flags: [
    { name: "installed", kind: "bool", about: "Only what is installed" },
    { name: "verbose", kind: "bool", about: "Add installed versions and platforms" },
    { name: "all", kind: "bool", about: "Include hidden components" },
    formatFlag,
  ],
  async run(context) {
    const repository = await repositoryOf(context);
    const [name] = context.args;
    await (name === undefined ? listComponents(context, repository) : listVersions(context, await repository.component(name)));
  },
};

const platformsOf = (releases: readonly Release[]) => [...new Set(releases.map(({ platform }) => platform))].sort();

async function listComponents(context: Context, repository: Repository): Promise<void> {
  const { world, home, isSet } = context;
  const rows = [];
  for (const name of repository.names) {
    const { owner, description, hidden, releases } = await repository.component(name);
    const installed = await installedVersions(world.disk, home, name);
    if (isSet("installed") ? installed.length > 0 : !hidden || isSet("all"))
      rows.push({ name, owner, installed, platforms: platformsOf(releases), description });
  }
  const table = tableOf(rows, {
    Name: (row) => row.name,
    Owner: (row) => row.owner,
    ...(isSet("verbose") ? { Installed: (row) => row.installed.join(","), Platforms: (row) => row.platforms.join(",") } : {}),
    Description: (row) => row.description,
  });
  report(context, rows, "Available components:", table);
}

async function listVersions(context: Context, { name, releases }: Component): Promise<void> {
  const installed = await installedVersions(context.world.disk, context.home, name);
  const byVersion = Map.groupBy(releases, ({ version }) => version);
  const nightly = selectVersion([...byVersion.keys()], "nightly");
  const rows = [...byVersion]
    .map(([version, same]) => ({
      version,
      installed: installed.includes(version),
      released: same[0]?.released ?? "",
      platforms: platformsOf(same),
    }))
    .filter((row) => row.installed || !context.isSet("installed"));
  const table = tableOf(rows, {
    Version: ({ version }) => (version === nightly ? `nightly -> ${version}` : version),
    Installed: (row) => (row.installed ? "YES" : ""),
    Release: (row) => row.released,
    Platforms: (row) => row.platforms.join(","),
  });
  report(context, rows, `Available versions for ${name}:`, table);
}
