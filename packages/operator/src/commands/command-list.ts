import { auditCommand } from "./audit.ts";
import { checkCommand } from "./check/check.ts";
import { cleanCommand } from "./clean.ts";
import type { Command } from "./command.ts";
import { editConfigCommand, showConfigCommand } from "./configuration.ts";
import { dashboardCommand } from "./dashboard.ts";
import { deployCommand } from "./deploy.ts";
import { displayCommand } from "./display/display.ts";
import { execCommand } from "./exec.ts";
import { importCommand } from "./import.ts";
import { listCommand } from "./list.ts";
import { metaCommand } from "./meta.ts";
import { patchCommand } from "./patch.ts";
import { pullCommand, pushCommand } from "./push-pull.ts";
import { reloadCommand } from "./reload.ts";
import { destroyCommand, pruneCommand, scaleInCommand } from "./removal.ts";
import { renameCommand } from "./rename.ts";
import { replayCommand, resumeCommand, rollbackCommand } from "./resume.ts";
import { rotateSshCommand } from "./rotate-ssh.ts";
import { scaleOutCommand } from "./scale-out.ts";
import { disableCommand, enableCommand, restartCommand, startCommand, stopCommand } from "./services.ts";
import { templateCommand } from "./template.ts";
import { tlsCommand } from "./tls.ts";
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
  listCommand,
  displayCommand,
  dashboardCommand,
  checkCommand,
  execCommand,
  pushCommand,
  pullCommand,
  auditCommand,
  templateCommand("dm"),
  templateCommand("cluster"),
  showConfigCommand,
  editConfigCommand,
  renameCommand,
  cleanCommand,
  tlsCommand,
  rotateSshCommand,
  metaCommand,
  importCommand,
  resumeCommand,
  rollbackCommand,
  replayCommand,
];
