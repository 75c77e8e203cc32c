import type { Flag } from "@skein/base";
import { hostErrors } from "../errors/host-errors.ts";
import { operationErrors } from "../errors/operation-errors.ts";
import { hostKeyOf } from "../plan/plan.ts";
import { localDestination, pullTree, pushTree } from "../remote/copy-tree.ts";
import type { Cluster } from "../run/cluster-store.ts";
import { reasonOf } from "../run/failure.ts";
import type { Instance } from "../topology/types.ts";
import type { Command, Context } from "./command.ts";
import { distinct, mapConcurrently } from "./each-host.ts";
import { dryRunFlag } from "./flags.ts";
import { fillTemplate } from "./instance-template.ts";
import { select, selectionFlags } from "./selection.ts";

interface Copy {
  readonly at: Instance;
  readonly from: string;
  readonly to: string;
}

const copyFlags: readonly Flag[] = [
  ...selectionFlags,
  { name: "limit", short: "l", kind: "int", about: "Bandwidth of each copy in Kbit/s (default: no limit)" },
  dryRunFlag,
];

export const pushCommand: Command = {
  usage: "push <cluster-name> <local-path> <remote-path>",
  about: "Copy a file or a folder to the hosts of a cluster",
  argCount: [3, 3],
  flags: copyFlags,
  run: async (context) => {
    const cluster = await context.cluster();
    await copyAll(context, cluster, copiesOf(context, cluster), "push");
  },
};

export const pullCommand: Command = {
  usage: "pull <cluster-name> <remote-path> <local-path>",
  about: "Copy a file or a folder from the hosts of a cluster",
  argCount: [3, 3],
  flags: [...copyFlags, { name: "compress", kind: "bool", about: "Compress the data in transit" }],
  run: async (context) => {
    const cluster = await context.cluster();
    const copies = new Map<string, Copy>();
    for (const copy of copiesOf(context, cluster)) {
      const to = await localDestination(context.world, copy.from, copy.to);
      if (copies.has(to)) throw hostErrors.sameDestination([to]);
      copies.set(to, { ...copy, to });
    }
    await copyAll(context, cluster, [...copies.values()], "pull");
  },
};

function copiesOf({ args: [, source, destination], flags }: Context, { meta }: Cluster): Copy[] {
  if (!source || !destination) throw operationErrors.usage(["the paths must not be empty"]);
  return distinct(
    select(flags, meta.topology, { acceptsHosts: true }).map((at) => ({
      at,
      from: fillTemplate(source, at),
      to: fillTemplate(destination, at),
    })),
    ({ at, from, to }) => [hostKeyOf(at), from, to],
  );
}

async function copyAll(context: Context, cluster: Cluster, copies: readonly Copy[], direction: "push" | "pull"): Promise<void> {
  const { world, flags, output, signal } = context;
  if (flags.number("limit") < 0) throw operationErrors.usage(["--limit must not be negative"]);
  const options = { signal, compress: flags.bool("compress"), bytesPerSecondMax: (flags.number("limit") * 1024) / 8 || undefined };
  const copy = direction === "push" ? pushTree : pullTree;
  const failed = new Set<string>();
  await mapConcurrently(context, copies, async ({ at, from, to }) => {
    const route = direction === "push" ? `${from} -> ${at.manageHost}:${to}` : `${at.manageHost}:${from} -> ${to}`;
    if (context.isDryRun) return output.info(`Would copy ${route}`);
    try {
      await copy(world, context.host(cluster, at), from, to, options);
      output.info(`Copied ${route}`);
    } catch (error) {
      signal.throwIfAborted();
      failed.add(at.manageHost);
      output.warn(`${at.manageHost}: ${reasonOf(error)}`);
    }
  });
  if (failed.size > 0) throw hostErrors.failedOnHosts([direction, [...failed].toSorted().join(",")]);
}
