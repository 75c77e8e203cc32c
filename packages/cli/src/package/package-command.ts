/** `./skein package`: archives for hosts that have nothing installed. */
import { join } from "node:path";
import { checkoutFolder } from "@skein/servers";
import { type Command, UsageError } from "../command.ts";
import { parseFlags } from "../flags.ts";
import { makeArchives, wholeArchive } from "./archive.ts";
import { programs } from "./programs.ts";

const names = [wholeArchive, ...programs.filter((name) => name !== wholeArchive)];

export const packageCommand: Command = {
  name: "package",
  parse({ args, io, world, signal }) {
    const { values, positionals } = parseFlags(args, { out: { type: "string" } });
    for (const name of positionals)
      if (!names.includes(name)) throw new UsageError(`unknown package: ${name}; choose from: ${names.join(", ")}`);
    const outFolder = values.out ?? join(checkoutFolder, ".cache", "packages");
    return async () => {
      try {
        await world.disk.makeFolder(outFolder, { mode: 0o777 }); // restricted by the user's umask
      } catch (cause) {
        throw new Error(`cannot create ${outFolder}; choose another folder with --out`, { cause });
      }
      for await (const path of makeArchives(world, positionals.length > 0 ? positionals : names, outFolder)) {
        const facts = await world.disk.stat(path);
        io.out(`${path} (${((facts?.sizeBytes ?? 0) / 2 ** 20).toFixed(0)} MiB)`);
        signal.throwIfAborted();
      }
      return 0;
    };
  },
};
