/** resume, rollback and replay. */
import { operationErrors } from "../errors/operation-errors.ts";
import { readAudit } from "../records/audit.ts";
import { quote } from "../remote/quote.ts";
import { continueOperation } from "./carry-out.ts";
import type { Command } from "./command.ts";
import { dryRunFlag, loginFlags, transferTimeoutFlag } from "./flags.ts";

const forceFlag = { name: "force", kind: "bool", about: "Skip availability checks and continue past failing hosts" } as const;

export const resumeCommand: Command = {
  usage: "resume <cluster-name>",
  about: "Complete an unfinished operation",
  argCount: [1, 1],
  flags: [forceFlag, transferTimeoutFlag, ...loginFlags],
  changes: true,
  allowsUnfinished: true,
  run: (context) => continueOperation(context, "forward"),
};

export const rollbackCommand: Command = {
  usage: "rollback <cluster-name>",
  about: "Undo an unfinished operation",
  argCount: [1, 1],
  flags: [forceFlag, transferTimeoutFlag],
  changes: true,
  allowsUnfinished: true,
  run: (context) => continueOperation(context, "back"),
};

export const replayCommand: Command = {
  usage: "replay <audit-id>",
  about: "Run a recorded command again; if it is unfinished, resume it",
  argCount: [1, 1],
  flags: [dryRunFlag],
  run: async (context) => {
    const { argv } = await readAudit(context.world, context.storage, context.args[0] ?? "");
    // Entries that TiUP wrote begin with the path of its component instead of two words.
    const words = argv.slice(argv[1] === context.kind ? 2 : 1);
    if (context.isDryRun && words.includes("--")) throw operationErrors.usage(["--dry-run cannot be added to a command that contains --"]);
    await context.prompts.confirm(`Will replay the command \`tiup ${context.kind} ${words.map(quote).join(" ")}\``);
    await context.dispatch([...(context.flags.bool("yes") ? ["--yes"] : []), ...words, ...(context.isDryRun ? ["--dry-run"] : [])]);
  },
};
