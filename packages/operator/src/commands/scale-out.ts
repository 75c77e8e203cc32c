import { operationErrors } from "../errors/operation-errors.ts";
import { planInstall, planJoin } from "../plan/install.ts";
import { isMember } from "../plan/roles.ts";
import { parseScaleOut } from "../topology/parse.ts";
import { carryOutReversibly } from "./carry-out.ts";
import type { Command } from "./command.ts";
import { findLeader, readUserFile } from "./gather.ts";
import { initializeRoot } from "./initialize-root.ts";
import { installFlags, noLabelsFlag, prepareInstallation } from "./installation.ts";

export const scaleOutCommand: Command = {
  usage: "scale-out <cluster-name> <topology.yaml>",
  about: "Add instances to a cluster and start them",
  argCount: [1, 2],
  flags: installFlags,
  clusterFlags: [
    noLabelsFlag,
    { name: "stage1", kind: "bool", about: "Install the instances, but leave the scale-out unfinished" },
    { name: "stage2", kind: "bool", about: "Complete a scale-out that was begun with --stage1; needs no file" },
  ],
  changes: true,
  resumes: (flags, unfinished) =>
    flags.bool("stage1") || flags.bool("stage2") ? flags.bool("stage2") && unfinished.includes(" scale-out ") : undefined,
  run: async (context) => {
    const { flags, output } = context;
    const current = await context.cluster();
    const [name = "", file] = context.args;
    if (flags.bool("stage2") && !flags.bool("stage1")) throw operationErrors.nothingUnfinished([name]);
    if (file === undefined) throw operationErrors.usage(["scale-out needs a topology file with the new instances"]);
    const text = await readUserFile(context, file);
    const { merged, added, ignored } = parseScaleOut(current.meta.topology, text, file, { checkLabels: !flags.bool("no-labels") });
    if (ignored.length > 0) output.warn(`Warning: ignoring ${ignored.join(", ")} in ${file}; new instances use the cluster's settings.`);
    const pauses = flags.bool("stage1") && !flags.bool("stage2");
    if (added.some(isMember) && !pauses) await findLeader(context, current);
    const installation = await prepareInstallation(context, { ...current, meta: { ...current.meta, topology: merged } }, added);
    const install = planInstall(installation);
    await carryOutReversibly(context, { ...current, meta: installation.meta }, [...install, ...planJoin(installation)], {
      success: `Scaled cluster \`${name}\` out successfully`,
      ...(pauses && { stageCount: install.length }),
    });
    if (!pauses) await initializeRoot(context, { ...current, meta: installation.meta }, added);
    else if (!context.isDryRun) output.info(`The new instances are installed. Start them with \`tiup cluster scale-out ${name} --stage2\``);
  },
};
