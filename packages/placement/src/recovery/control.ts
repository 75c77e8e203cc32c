/** `pd-ctl unsafe`. */

import { formatSize, nearestWord } from "@skein/base";
import { type Command, type CommandContext, failureText } from "../control/command.ts";
import { wholeNumber } from "../control/commands/helpers.ts";
import { notUint } from "../core/value-words.ts";
import { recoveryPointText } from "../replication/core/measurement.ts";
import { idList, type Loss, type RewoundRange, tablesText } from "./core/losses.ts";
import type { DryRun } from "./recoveries.ts";

const path = "admin/unsafe/remove-failed-stores";

export const unsafeCommand: Command = {
  usage: "unsafe",
  about: "operations that can lose data",
  subcommands: [
    {
      usage: "remove-failed-stores [<store_id1>,<store_id2>,...]",
      about: "give up stores for good and recover the regions that lost their quorum",
      flags: [
        { name: "timeout", kind: "string", about: "seconds after which the recovery fails", fallback: "300" },
        { name: "auto-detect", kind: "bool", about: "treat stores that the placement driver does not know as failed" },
        { name: "dry-run", kind: "bool", about: "print what would be lost, and change nothing" },
        { name: "plan", kind: "string", about: "run only if the plan still has this hash from --dry-run" },
      ],
      run: removeFailedStores,
      subcommands: [
        { usage: "show", about: "show the stages of the current or last recovery", run: (context) => context.get(`${path}/show`) },
        { usage: "abort", about: "stop the recovery; nothing is undone", run: (context) => context.post(`${path}/abort`, {}) },
        { usage: "history [<id>]", about: "list recoveries, or show what one of them lost", run: history },
      ],
    },
  ],
};

async function removeFailedStores(context: CommandContext): Promise<void> {
  const isAuto = context.isSet("auto-detect");
  if (!isAuto && context.args.length === 0) {
    context.print("Failed store ids are not specified");
    return context.usage();
  }
  const problem = problemOf(context);
  if (problem !== null) return context.print(problem);
  const [ids = ""] = context.args;
  const body = { ...(isAuto ? { "auto-detect": true } : { stores: ids.split(",").map(Number) }), timeout: Number(context.flag("timeout")) };
  if (context.isSet("dry-run")) {
    const answer = await context.request("POST", `${path}/plan`, JSON.stringify(body));
    if (answer.status !== 200) return context.print(`Failed! ${failureText(answer)}`);
    return context.print(dryRunText(JSON.parse(answer.text) as DryRun, isAuto ? "--auto-detect" : ids));
  }
  await context.post(context.isSet("plan") ? `${path}/plan/${context.flag("plan").toLowerCase()}` : path, body);
  const status = await context.request("GET", `${path}/status`);
  if (status.status === 200) for (const warning of (JSON.parse(status.text) as { warnings: string[] }).warnings) context.warn(warning);
}

function problemOf(context: CommandContext): string | null {
  const { args } = context;
  if (context.isSet("auto-detect") && args.length > 0) return "The flag `auto-detect` is set, no need to specify failed store ids";
  const meant = nearestWord(args[0] ?? "", ["show", "abort", "history"]);
  if (meant !== null) return `Failed! ${JSON.stringify(args[0])} is not a store id. Did you mean "${meant}"?`;
  if (args.length > 1) return "Failed! Separate the store ids with commas and no spaces, as in 4,5,6";
  const bad = args[0]?.split(",").find((id) => !wholeNumber.test(id));
  if (bad !== undefined) return notUint(bad);
  const timeout = context.flag("timeout");
  if (!Number.isFinite(Number(timeout)))
    return `strconv.ParseFloat: parsing ${JSON.stringify(timeout)}: invalid syntax; --timeout takes a number of seconds`;
  if (!context.isSet("plan") && context.flag("plan") === "") return null;
  if (context.isSet("dry-run")) return "Failed! --dry-run and --plan cannot be combined";
  return /^[0-9a-f]{16}$/i.test(context.flag("plan")) ? null : "Failed! --plan takes the 16-digit hash that --dry-run prints";
}

async function history(context: CommandContext): Promise<void> {
  const [id, ...rest] = context.args;
  if (rest.length > 0) return context.usage();
  if (id !== undefined && !wholeNumber.test(id)) return context.print(notUint(id));
  await context.get(id === undefined ? `${path}/history` : `${path}/history/${id}`);
}

/** The totals come last, where they stay on the screen after thousands of regions. */
function dryRunText(plan: DryRun, stores: string): string {
  const lost = plan.ranges.filter(({ outcome }) => outcome === "lost").length;
  return [
    ...plan.ranges.map(lossText),
    `Stores to remove for good:    ${idList(plan.failed_stores) || "none"}`,
    `Regions that keep a quorum:   ${plan.healthy_regions}`,
    `Regions that may lose writes: ${plan.ranges.length - lost}`,
    `Key ranges lost entirely:     ${lost}`,
    ...(plan.dr_recovery_point ? [`Recovery point:               ${recoveryPointText(plan.dr_recovery_point)}`] : []),
    ...(plan.unknown_stores.length > 0 ? [unknownStoresText(plan.unknown_stores)] : []),
    "Nothing was changed. To carry out this plan:",
    `  pd-ctl unsafe remove-failed-stores ${stores} --plan ${plan.hash}`,
  ].join("\n");
}

function unknownStoresText(ids: readonly number[]): string {
  return (
    `Warning: these counts assume that stores ${idList(ids)} are alive, but the placement driver does not know them. ` +
    "Restart them, or if they are lost too, run a second recovery with --auto-detect after this one."
  );
}

function lossText(loss: Loss): string {
  const keys = `["${loss.start_key}", "${loss.end_key}")${loss.tables === null ? "" : `, table ids ${tablesText(loss.tables)}`}`;
  if (loss.outcome === "lost") {
    const size =
      loss.approximate_bytes === null
        ? "size unknown"
        : `about ${formatSize(loss.approximate_bytes)}, ${loss.approximate_keys} keys when last measured`;
    return `LOST ${keys}\n  no replica is left (${size}); an empty region replaces it`;
  }
  const survivor = `the ${loss.is_learner ? "learner" : "voter"} on store ${loss.store_id}`;
  return `MAY LOSE WRITES ${keys}\n  region ${loss.region_id} continues from ${survivor} at index ${loss.last_index}; ${missingText(loss)}`;
}

function missingText({ missing_entries: missing, dr_lag: lag }: RewoundRange): string {
  if (lag !== undefined) return `it lacked at least ${lag.entries} log entries (${lag.bytes} bytes) when last measured`;
  return missing === null ? "any later writes are lost (number unknown)" : `at least ${missing} later log entries are lost`;
}
