/** `./skein package`: archives and mirrors for hosts that have nothing installed. */
import { join, resolve } from "node:path";
import { isVersion, tiupErrors } from "@skein/operator";
import { checkoutFolder } from "@skein/servers";
import { type Command, type CommandContext, UsageError } from "../command.ts";
import { parseFlags } from "../flags.ts";
import { makeArchives } from "./archive.ts";
import { allComponents, buildMirror, compatibleVersion } from "./mirror/build-mirror.ts";
import { standalonePrograms } from "./programs.ts";

const names = ["skein", ...standalonePrograms.filter((name) => name !== "skein")];

export const packageCommand: Command = {
  name: "package",
  parse(context) {
    const { values, positionals } = parseFlags(context.args, {
      out: { type: "string" },
      mirror: { type: "string" },
      as: { type: "string", multiple: true },
    });
    const { out, mirror, as: versions = [compatibleVersion] } = values;
    if (mirror !== undefined) {
      if (out !== undefined || positionals.length > 0)
        throw new UsageError("--mirror builds every component, and takes neither names nor --out");
      for (const version of versions) if (!isVersion(version)) throw new UsageError(`--as must be a version like v8.5.1, not ${version}`);
      return () => writeMirror(context, resolve(mirror), versions);
    }
    if (values.as !== undefined) throw new UsageError("--as requires --mirror");
    for (const name of positionals)
      if (!names.includes(name)) throw new UsageError(`unknown package: ${name}; choose from: ${names.join(", ")}`);
    return () => writeArchives(context, out ?? join(checkoutFolder, ".cache", "packages"), positionals.length > 0 ? positionals : names);
  },
};

async function writeArchives({ io, world, signal }: CommandContext, folder: string, wanted: readonly string[]): Promise<number> {
  try {
    await world.disk.makeFolder(folder, { mode: 0o777 }); // restricted by the user's umask
  } catch (cause) {
    throw new Error(`cannot create ${folder}; choose another folder with --out`, { cause });
  }
  for await (const path of makeArchives(world, wanted, folder)) {
    const facts = await world.disk.stat(path);
    io.out(`${path} (${((facts?.sizeBytes ?? 0) / 2 ** 20).toFixed(0)} MiB)`);
    signal.throwIfAborted();
  }
  return 0;
}

async function writeMirror({ io, world, signal }: CommandContext, folder: string, versions: readonly string[]): Promise<number> {
  try {
    await buildMirror(world, folder, { components: allComponents(), versions, signal, report: (line) => io.out(line) });
  } catch (error) {
    throw tiupErrors.versionExists.is(error) ? error.with({ workaround: "Give this build a new version with --as." }) : error;
  }
  io.out(`The mirror is ready. To use it here: bin/tiup mirror set ${folder}`);
  io.out("On another machine: copy the folder without keys/, and run its local_install.sh");
  return 0;
}
