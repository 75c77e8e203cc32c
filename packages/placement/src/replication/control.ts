/** The `dr` commands of pd-ctl. */
import { type Command, CommandFailed, failureText, NoEndpoint } from "../control/command.ts";
import { failoverCommands, pendingPlanText } from "../failover/control.ts";
import type { DrStatus } from "./core/reports.ts";
import { statusText } from "./core/status-text.ts";

const noLeaderAdvice =
  "\nNo placement driver leads. If the primary centre is gone, `dr promote <surviving centre> --dry-run` shows what has survived.";

const statusCommand: Command = {
  usage: "status",
  about: "show the replication state and what the DR centre lacks",
  flags: [
    { name: "why", kind: "bool", about: "also show the stores, the effect of each single failure, and the regions that are behind" },
    { name: "json", kind: "bool", about: "print everything as JSON" },
  ],
  run: async (context) => {
    if (context.args.length > 0) return context.usage();
    const answer = await context.request("GET", "dr/status").catch((error: unknown) => {
      throw error instanceof NoEndpoint ? new CommandFailed(`${error.message}\nTry a pd-server of the other centre with -u.`) : error;
    });
    if (answer.status !== 200)
      throw new CommandFailed(`Failed to get the DR status: ${failureText(answer).trim()}${answer.status === 503 ? noLeaderAdvice : ""}`);
    if (context.flag("json") === "true") return context.print(answer.text);
    const status = JSON.parse(answer.text) as DrStatus;
    context.print(statusText(status, context.flag("why") === "true"));
    const plan = await pendingPlanText(context, status);
    if (plan !== null) context.print(`\n${plan}`);
  },
};

export const drCommand: Command = {
  usage: "dr",
  about: "replication between two data centres (DR Auto-Sync)",
  subcommands: [statusCommand, ...failoverCommands],
};
