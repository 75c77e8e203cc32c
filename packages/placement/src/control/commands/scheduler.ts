/** `pd-ctl scheduler …` */

import { percentText } from "../../core/keys.ts";
import { notUint } from "../../core/value-words.ts";
import { balanceLeaderScheduler } from "../../schedule/core/schedulers/balance-leader.ts";
import { balanceRegionScheduler } from "../../schedule/core/schedulers/balance-region.ts";
import type { SchedulerDefinition } from "../../schedule/core/schedulers/definition.ts";
import { schedulerDefinitions, witnessSchedulers } from "../../schedule/core/schedulers/definitions.ts";
import { evictStoppingStoreScheduler } from "../../schedule/core/schedulers/evict-stopping-store.ts";
import { grantHotRegionScheduler } from "../../schedule/core/schedulers/grant-hot-region.ts";
import { hotRegionScheduler } from "../../schedule/core/schedulers/hot-region.ts";
import { scatterRangeScheduler } from "../../schedule/core/schedulers/scatter-range.ts";
import { shuffleHotRegionScheduler } from "../../schedule/core/schedulers/shuffle-hot-region.ts";
import { shuffleRegionScheduler } from "../../schedule/core/schedulers/shuffle-region.ts";
import type { Command, CommandContext } from "../command.ts";
import { change, KeyError, keyBytes, wholeNumber } from "./helpers.ts";

const plain = (name: string, about: string): Command => ({
  usage: name,
  about,
  run: (context) => (context.args.length === 0 ? context.post("schedulers", { name }) : Promise.resolve(context.usage())),
});

const forStore = (name: string, about: string): Command => ({
  usage: `${name} <store_id>`,
  about,
  run: async (context) => {
    const [id] = context.args;
    if (id === undefined || context.args.length > 1) return context.usage();
    if (!wholeNumber.test(id)) return context.print(notUint(id));
    await context.post("schedulers", { name, store_id: Number(id) });
  },
});

async function grantHot(context: CommandContext, path: string, name: string): Promise<void> {
  if (context.args.length !== 2) return context.usage();
  const [leader, stores] = context.args as [string, string];
  const bad = [leader, ...stores.split(",")].find((id) => !wholeNumber.test(id));
  if (bad !== undefined) return context.print(notUint(bad));
  await context.post(path, { name, "store-leader-id": leader, "store-id": stores });
}

async function shuffleHot(context: CommandContext): Promise<void> {
  const [limit] = context.args;
  if (context.args.length > 1) return context.usage();
  if (limit !== undefined && !wholeNumber.test(limit)) return context.print(notUint(limit));
  await context.post("schedulers", { name: shuffleHotRegionScheduler.name, limit: limit === undefined ? 1 : Number(limit) });
}

async function scatterRange(context: CommandContext): Promise<void> {
  if (context.args.length !== 3) return context.usage();
  const [start, end, name] = context.args as [string, string, string];
  try {
    const keys = [start, end].map((text) => keyBytes(text, context.flag("format")));
    if (keys.some((key) => key === null)) return context.print("Error:  unknown format");
    const [startKey, endKey] = keys.map((key) => percentText(key as Uint8Array));
    await context.post("schedulers", { name: scatterRangeScheduler.name, start_key: startKey, end_key: endKey, range_name: name });
  } catch (error) {
    if (!(error instanceof KeyError)) throw error;
    context.print(`Error:  ${error.message}`);
  }
}

async function pause(context: CommandContext): Promise<void> {
  if (context.args.length !== 2) return context.usage();
  const [name, seconds] = context.args as [string, string];
  if (!wholeNumber.test(seconds)) return context.print(`strconv.ParseInt: parsing ${JSON.stringify(seconds)}: invalid syntax`);
  await context.post(`schedulers/${encodeURIComponent(name)}`, { delay: Number(seconds) });
}

async function show(context: CommandContext): Promise<void> {
  const query: string[] = [];
  if (context.isSet("status")) query.push(`status=${encodeURIComponent(context.flag("status"))}`);
  if (context.isSet("timestamp")) query.push("timestamp=true");
  await context.get(`schedulers${query.length === 0 ? "" : `?${query.join("&")}`}`);
}

const list = (name: string) => (context: CommandContext) => context.get(`scheduler-config/${name}/list`);

/** Numbers as numbers, the rest as text; lists with commas where the server wants lists. */
function typed(value: string): unknown {
  return /^-?\d+(\.\d+)?$/.test(value) ? Number(value) : value;
}

const withItems = (name: string): Command => ({
  usage: name,
  about: `${name} config`,
  run: list(name),
  subcommands: [
    { usage: "show", about: "show the config", run: list(name) },
    { usage: "list", about: "show the config", run: list(name), isHidden: name !== hotRegionScheduler.name },
    {
      usage: "set <key> <value>",
      about: "change a setting",
      run: async (context) => {
        if (context.args.length !== 2) return context.usage();
        const [key, value] = context.args as [string, string];
        const isList = key.endsWith("priorities");
        await context.post(`scheduler-config/${name}/config`, { [key]: isList ? value.split(",") : typed(value) });
      },
    },
  ],
});

const withStores = (name: string): Command => ({
  usage: name,
  about: `${name} config`,
  run: list(name),
  subcommands: [
    {
      usage: "add-store <store-id>",
      about: "add a store to the scheduler",
      run: async (context) => {
        const [id] = context.args;
        if (id === undefined || context.args.length > 1) return context.usage();
        if (!wholeNumber.test(id)) return context.print(notUint(id));
        await context.post(`scheduler-config/${name}/config`, { name, store_id: Number(id) });
      },
    },
    {
      usage: "delete-store <store-id>",
      about: "remove a store from the scheduler",
      run: (context) =>
        context.args.length === 1
          ? change(context, "DELETE", `scheduler-config/${name}/delete/${encodeURIComponent(context.args[0] as string)}`, "")
          : Promise.resolve(context.usage()),
    },
  ],
});

const withHotStores = (name: string): Command => ({
  usage: name,
  about: `${name} config`,
  run: list(name),
  subcommands: [
    {
      usage: "set [leader] [peer,]",
      about: "set the leader's store and the peers' stores",
      run: (context) => grantHot(context, `scheduler-config/${name}/config`, name),
    },
  ],
});

const withRoles = (name: string): Command => ({
  usage: name,
  about: `${name} config`,
  subcommands: [
    {
      usage: "show-roles",
      about: "show which peers it moves",
      run: (context) => context.get(`scheduler-config/${name}/roles`),
    },
    {
      usage: "set-roles [leader,][follower,][learner]",
      about: "set which peers it moves",
      run: async (context) => {
        if (context.args.length !== 1) return context.usage();
        const answer = await context.request(
          "POST",
          `scheduler-config/${name}/roles`,
          JSON.stringify((context.args[0] as string).split(",").filter((role) => role !== "")),
        );
        context.print(answer.status === 200 ? "Success!" : `Failed! [${answer.status}] ${answer.text}`);
      },
    },
  ],
});

function addCommand(definition: SchedulerDefinition): Command {
  const { name } = definition;
  const about = `add a scheduler to ${definition.purpose}`;
  if (definition.pausesLeaders !== undefined) return forStore(name, about);
  if (definition === shuffleHotRegionScheduler) return { usage: `${name} [limit]`, about, run: shuffleHot };
  if (definition === grantHotRegionScheduler)
    return {
      usage: `${name} <store_leader_id> <store_leader_id,store_peer_id_1,store_peer_id_2>`,
      about,
      run: (context) => grantHot(context, "schedulers", name),
    };
  if (definition === scatterRangeScheduler)
    return {
      usage: `${name} [--format=raw|encode|hex] <start_key> <end_key> <range_name>`,
      about,
      flags: [{ name: "format", kind: "string", about: "key format: raw, encode or hex", fallback: "hex" }],
      run: scatterRange,
    };
  return { ...plain(name, about), isHidden: definition === evictStoppingStoreScheduler };
}

function configCommand(definition: SchedulerDefinition): Command | null {
  const { name } = definition;
  if (definition.pausesLeaders !== undefined) return withStores(name);
  if (definition === grantHotRegionScheduler) return withHotStores(name);
  if (definition === shuffleRegionScheduler) return withRoles(name);
  return definition.change === undefined ? null : { ...withItems(name), isHidden: definition === shuffleHotRegionScheduler };
}

export const schedulerCommand: Command = {
  usage: "scheduler",
  about: "show, add, remove, pause or configure schedulers",
  examples: [
    "pd-ctl scheduler show",
    "pd-ctl scheduler add evict-leader-scheduler 1",
    "pd-ctl scheduler pause balance-region-scheduler 60",
    "pd-ctl scheduler config balance-leader-scheduler set batch 8",
  ],
  subcommands: [
    {
      usage: "show",
      about: "show the schedulers",
      flags: [
        { name: "status", kind: "string", about: "paused or disabled; any other value lists running schedulers" },
        { name: "timestamp", short: "t", kind: "bool", about: "with --status paused: show when each pause began and ends" },
      ],
      run: show,
    },
    {
      usage: "add",
      about: "add a scheduler",
      subcommands: [
        ...schedulerDefinitions.map(addCommand),
        ...witnessSchedulers.map(({ name, purpose }) => plain(name, `add a scheduler to ${purpose}`)),
      ],
    },
    {
      usage: "remove <scheduler>",
      about: "remove a scheduler",
      run: (context) =>
        context.args.length === 1
          ? change(context, "DELETE", `schedulers/${encodeURIComponent(context.args[0] as string)}`, "")
          : Promise.resolve(context.usage()),
    },
    { usage: "pause <scheduler> <delay_seconds>", about: "pause a scheduler for a while", run: pause },
    {
      usage: "resume <scheduler>",
      about: "resume a scheduler",
      run: (context) =>
        context.args.length === 1
          ? context.post(`schedulers/${encodeURIComponent(context.args[0] as string)}`, { delay: 0 })
          : Promise.resolve(context.usage()),
    },
    {
      usage: "config",
      about: "configure a scheduler",
      subcommands: schedulerDefinitions.flatMap((definition) => configCommand(definition) ?? []),
    },
    {
      usage: "describe",
      about: "describe a scheduler",
      subcommands: [balanceLeaderScheduler.name, balanceRegionScheduler.name].map(
        (name): Command => ({ usage: name, about: `describe the ${name}`, run: (context) => context.get(`schedulers/diagnostic/${name}`) }),
      ),
    },
  ],
};
