import type { Command } from "./command.ts";
import { replayCommand, resumeCommand, rollbackCommand } from "./resume.ts";
import { disableCommand, enableCommand, restartCommand, startCommand, stopCommand } from "./services.ts";

export const commandList: readonly Command[] = [
  startCommand,
  stopCommand,
  restartCommand,
  enableCommand,
  disableCommand,
  resumeCommand,
  rollbackCommand,
  replayCommand,
];
