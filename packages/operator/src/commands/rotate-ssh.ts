import { planKeyRotation } from "../plan/key-rotation.ts";
import { provideClusterKey } from "../remote/credentials.ts";
import { nextKeyFileOf } from "../run/cluster-store.ts";
import { carryOutReversibly } from "./carry-out.ts";
import type { Command } from "./command.ts";
import { onFailureFlag } from "./flags.ts";
import { publicKeyOf } from "./gather.ts";

export const rotateSshCommand: Command = {
  usage: "rotatessh <cluster-name>",
  about: "Replace the cluster's SSH key on every host",
  argCount: [1, 1],
  flags: [onFailureFlag],
  changes: true,
  run: async (context) => {
    const { world, isDryRun } = context;
    const cluster = await context.cluster();
    const { name, meta } = cluster;
    await context.prompts.confirm(`Will replace the SSH key of the user ${meta.user} on every host of the cluster ${name}.`);
    // A key left by an earlier attempt may have leaked together with the current one.
    if (!isDryRun) await world.disk.remove(nextKeyFileOf(cluster));
    const newKey = isDryRun ? "" : await provideClusterKey(world, nextKeyFileOf(cluster));
    await carryOutReversibly(context, cluster, planKeyRotation(meta.topology, await publicKeyOf(context, cluster), newKey), {
      success: `Replaced the SSH key of cluster \`${name}\`. Earlier backups hold the old key; run \`meta backup\` again.`,
    });
  },
};
