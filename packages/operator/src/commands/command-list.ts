import type { Command } from "./command.ts";
import { deployCommand } from "./deploy.ts";
import { patchCommand } from "./patch.ts";
import { reloadCommand } from "./reload.ts";
import { destroyCommand, pruneCommand, scaleInCommand } from "./removal.ts";
import { replayCommand, resumeCommand, rollbackCommand } from "./resume.ts";
import { scaleOutCommand } from "./scale-out.ts";
import { disableCommand, enableCommand, restartCommand, startCommand, stopCommand } from "./services.ts";
import { upgradeCommand } from "./upgrade.ts";

export const commandList: readonly Command[] = [
  deployCommand,
  scaleOutCommand,
  scaleInCommand,
  pruneCommand,
  upgradeCommand,
  patchCommand,
  reloadCommand,
  destroyCommand,
  startCommand,
  stopCommand,
  restartCommand,
  enableCommand,
  disableCommand,
  resumeCommand,
  rollbackCommand,
  replayCommand,
];
