/** Schedulers and checkers: list, add, pause, configure. */

import { numberOf } from "../../core/value-words.ts";
import { pdErrors } from "../../errors.ts";
import { api, type HttpRoute, json, type PdHttpAnswer, type PdHttpRequest, refusal } from "../../server/http-routes.ts";
import { objectOf, wrongType } from "../../server/http-values.ts";
import { type CheckerName, checkerNames } from "../core/checkers/patrol.ts";
import {
  type ConfigChange,
  type ConfigRequest,
  type Scheduler,
  type SchedulerConfig,
  type SchedulerDefinition,
  unknownItem,
} from "../core/schedulers/definition.ts";
import { definitionNamed, definitionOfType, witnessSchedulers } from "../core/schedulers/definitions.ts";
import { isPaused } from "../core/schedulers/runs.ts";
import { shuffleRoles } from "../core/schedulers/shuffle-region.ts";
import { timeJson } from "../json.ts";
import { addScheduler, notFoundText, pauseScheduler, removeScheduler, removeStore, schedulerOf, setConfig } from "../scheduler-admin.ts";
import type { SchedulingState } from "../state.ts";
import type { StateOf } from "./state-of.ts";

export function schedulerRoutes(state: StateOf): readonly HttpRoute[] {
  const nowMs = () => state().services.world.clock.nowMs();
  return [
    {
      method: "GET",
      path: `${api}/schedulers`,
      handle: ({ query }) => {
        const [status, withTimes] = [query.get("status") ?? "", query.has("timestamp")];
        const all = [...state().schedulers.values()];
        if (status === "disabled") {
          const off = state().services.config.current.schedule.schedulersV2.filter((each) => each.disable);
          const names = off.flatMap(({ type }) => definitionOfType(type)?.name ?? []);
          return json(names.length === 0 ? null : names);
        }
        // Any other word, "active" too, stands for all, as in upstream PD; scripts rely on it.
        if (status !== "paused") return json(all.map((each) => each.name));
        const paused = all.filter((each) => isPaused(each, nowMs()));
        if (withTimes) return json(paused.map(timesOf));
        return json(paused.length === 0 ? null : paused.map((each) => each.name));
      },
    },
    {
      method: "POST",
      path: `${api}/schedulers`,
      handle: async (request) => {
        const body = objectOf(request);
        const name = body["name"];
        if (typeof name !== "string") throw refusal(400, "missing scheduler name");
        if (witnessSchedulers.some((each) => each.name === name))
          throw refusal(
            400,
            pdErrors.unsupported([`${name} (replicas without data)`, "Use rules with role learner, and balance-region-scheduler."]).detail,
          );
        const definition = definitionNamed(name);
        if (definition === null) throw refusal(400, "unknown scheduler");
        return json(await add(state(), definition, request));
      },
    },
    {
      method: "DELETE",
      path: `${api}/schedulers/:name`,
      handle: async ({ params }) => {
        await removeScheduler(state(), params["name"] ?? "");
        return json("The scheduler is removed.");
      },
    },
    {
      method: "POST",
      path: `${api}/schedulers/:name`,
      handle: (request) => {
        const given = objectOf(request)["delay"];
        const delay = numberOf(given);
        if (delay === null)
          throw given === undefined ? refusal(400, "missing pause time") : wrongType(given, "int", request.body.length - 1);
        pauseScheduler(state(), request.params["name"] ?? "", delay);
        return json("Pause or resume the scheduler successfully.");
      },
    },
    {
      method: "GET",
      path: `${api}/schedulers/diagnostic/:name`,
      handle: ({ params }) => json(diagnosis(state(), params["name"] ?? "", nowMs())),
    },
    {
      method: "GET",
      path: `${api}/scheduler-config`,
      handle: () => json(Object.fromEntries([...state().schedulers.values()].map((each) => [each.name, each.config]))),
    },
    { method: "GET", path: `${api}/scheduler-config/:name`, handle: ({ params }) => shown(state(), params["name"] ?? "") },
    { method: "GET", path: `${api}/scheduler-config/:name/list`, handle: ({ params }) => shown(state(), params["name"] ?? "") },
    { method: "POST", path: `${api}/scheduler-config/:name/config`, handle: (request) => set(state(), request) },
    {
      method: "DELETE",
      path: `${api}/scheduler-config/:name/delete/:id`,
      handle: async ({ params }) => {
        await removeStore(state(), params["name"] ?? "", Number(params["id"]));
        return json("The scheduler has been removed from the store.");
      },
    },
    {
      method: "GET",
      path: `${api}/scheduler-config/:name/roles`,
      handle: ({ params }) => json(schedulerOf(state(), params["name"] ?? "").config["roles"] ?? null),
    },
    {
      method: "POST",
      path: `${api}/scheduler-config/:name/roles`,
      handle: async (request) => {
        const scheduler = schedulerOf(state(), request.params["name"] ?? "");
        const roles = request.json();
        if (!Array.isArray(roles) || roles.some((role) => !shuffleRoles.some((known) => known === role)))
          throw refusal(400, "invalid roles");
        await setConfig(state(), scheduler, { ...scheduler.config, roles });
        return json(null);
      },
    },
    {
      method: "GET",
      path: `${api}/checker/:name`,
      handle: ({ params }) => json({ paused: nowMs() < (state().checkerPauses.get(checkerOf(params["name"])) ?? 0) }),
    },
    {
      method: "POST",
      path: `${api}/checker/:name`,
      handle: (request) => {
        const delay = objectOf(request)["delay"];
        if (typeof delay !== "number") throw wrongType(delay, "int", request.body.length - 1);
        const name = checkerOf(request.params["name"]);
        if (delay > 0) state().checkerPauses.set(name, nowMs() + delay * 1000);
        else state().checkerPauses.delete(name);
        return json(`${delay > 0 ? "Pause" : "Resume"} the checker successfully.`);
      },
    },
  ];
}

function checkerOf(name: string | undefined): CheckerName {
  const found = checkerNames.find((each) => each === name);
  if (found === undefined) throw refusal(500, "[PD:checker:ErrCheckerNotFound]checker not found");
  return found;
}

function timesOf(scheduler: Scheduler): unknown {
  const seconds = (ms: number) => timeJson(Math.floor(ms / 1000) * 1000);
  return { name: scheduler.name, paused_at: seconds(scheduler.pausedAtMs), resume_at: seconds(scheduler.resumeAtMs) };
}

function shown(state: SchedulingState, name: string): PdHttpAnswer {
  return json(schedulerOf(state, name).config);
}

function configRequest({ services }: SchedulingState, request: PdHttpRequest): ConfigRequest {
  return { body: objectOf(request), view: services.cluster, maxReplicas: services.config.current.replication.maxReplicas };
}

function accepted(change: ConfigChange): SchedulerConfig {
  if ("refusal" in change) throw refusal(change.status ?? 400, change.refusal);
  return change.config;
}

function add(state: SchedulingState, definition: SchedulerDefinition, request: PdHttpRequest): Promise<string> {
  const { args } = definition;
  return addScheduler(state, definition, args === undefined ? {} : accepted(args.fromRequest(configRequest(state, request))));
}

async function set(state: SchedulingState, request: PdHttpRequest): Promise<PdHttpAnswer> {
  const scheduler = schedulerOf(state, request.params["name"] ?? "");
  const { definition } = scheduler;
  if (definition.pausesLeaders !== undefined) return json(await add(state, definition, request));
  const asked = configRequest(state, request);
  const config = accepted(definition.change?.(asked, scheduler.config) ?? unknownItem);
  if (config === scheduler.config) return json("Config is the same with origin, so do nothing.");
  await setConfig(state, scheduler, config);
  return json("Config is updated.");
}

function diagnosis(state: SchedulingState, name: string, nowMs: number): unknown {
  const scheduler = state.schedulers.get(name);
  const timestamp = Math.floor(nowMs / 1000);
  if (scheduler === undefined) {
    if (definitionNamed(name)?.name !== name) throw refusal(500, notFoundText);
    return { name, status: "disabled", summary: "", timestamp };
  }
  const { schedule } = state.services.config.current;
  if (!schedule.enableDiagnostic) throw refusal(500, "[PD:scheduler:ErrDiagnosticDisabled]diagnostic is disabled");
  if (schedule.haltScheduling) return { name, status: "halted", summary: "", timestamp };
  if (isPaused(scheduler, nowMs)) return { name, status: "paused", summary: "", timestamp };
  const status = scheduler.summary === "" ? "scheduling" : /balanced/.test(scheduler.summary) ? "normal" : "pending";
  return { name, status, summary: scheduler.summary, timestamp: Math.floor((scheduler.lastRunMs || nowMs) / 1000) };
}
