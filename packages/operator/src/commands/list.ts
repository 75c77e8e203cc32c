import { keyFileOf } from "../run/cluster-store.ts";
import { formatTable } from "../run/table.ts";
import type { Command } from "./command.ts";

export const listCommand: Command = {
  usage: "list",
  about: "List all clusters",
  run: async ({ clusters, output, kind }) => {
    const loaded = await Promise.allSettled((await clusters.names()).map((name) => clusters.load(name)));
    const rows = loaded
      .filter((each) => each.status === "fulfilled")
      .map(({ value: { name, meta, folder } }) => ({
        name,
        user: meta.user,
        version: meta.version,
        path: folder,
        private_key: keyFileOf({ folder }),
      }));
    if (output.isJson) output.json({ clusters: rows });
    else
      output.print(
        formatTable(
          ["Name", "User", "Version", "Path", "PrivateKey"],
          rows.map((row) => Object.values(row)),
        ),
      );
    for (const name of await clusters.unfinishedNames())
      output.warn(
        `The deployment of ${name} is unfinished; unless it is still running, use \`tiup ${kind} resume ${name}\` or \`rollback\``,
      );
    // Last, so that one damaged meta.yaml does not hide the other clusters.
    for (const each of loaded) if (each.status === "rejected") throw each.reason;
  },
};
