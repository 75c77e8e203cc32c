/** A master of this process for tests: embedded metadata, and by default no pre-check and nothing to clean in targets. */

import { join } from "node:path";
import type { World } from "@skein/base";
import type { CheckOutcome } from "../check/check-task.ts";
import { launchMaster } from "../config/process-config.ts";
import { type Master, startMaster } from "../master/dm-master.ts";
import type { MasterParts } from "../master/service-context.ts";

export const passedChecks: CheckOutcome = {
  passed: true,
  text: "pre-check is passed. ",
  report: { results: [], summary: { passed: true, total: 1, successful: 1, failed: 0, warning: 0 } },
  findings: [],
};

export async function startTestMaster(
  world: World,
  options: {
    readonly name: string;
    readonly folder: string;
    readonly address: string;
    readonly flags?: readonly string[];
    readonly parts?: Partial<MasterParts>;
  },
): Promise<Master> {
  const { name, folder, address, flags = [] } = options;
  const launched = launchMaster(["-name", name, "-master-addr", address, "-data-dir", join(folder, name), ...flags], {
    hostname: "h",
    readFile: () => "",
  });
  if (launched.kind !== "run") throw new Error(JSON.stringify(launched));
  return await startMaster(world, {
    config: launched.config,
    versionText: "v\n",
    parts: { checkTask: async () => passedChecks, removeMeta: async () => {}, ...options.parts },
  });
}
