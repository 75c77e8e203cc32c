/** The HTTP interface of unsafe recovery. */
import { api, type HttpRoute, json, type PdHttpRequest, refusal } from "../server/http-routes.ts";
import { idOf, objectOf } from "../server/http-values.ts";
import { recoveryErrors } from "./errors.ts";
import { type RunRecord, timeText } from "./journal.ts";
import type { Recoveries, RecoveryRequest } from "./recoveries.ts";

const base = `${api}/admin/unsafe/remove-failed-stores`;
const accepted = json("Request has been accepted.");
const defaultTimeoutS = 300;
const timeoutSMax = 7 * 24 * 3600;
/** Newer pd-ctl builds may send the last two. They have no effect: plans are repeated until done, and overlaps are always checked. */
const knownFields = ["stores", "auto-detect", "timeout", "plan-execution-timeout", "disable-paranoid-check"];

export function recoveryRoutes(current: () => Recoveries): readonly HttpRoute[] {
  const start = async (request: PdHttpRequest) => {
    await current().start(requestOf(request), request.signal);
    return accepted;
  };
  const abort = async () => {
    try {
      await current().abort();
    } catch (error) {
      throw recoveryErrors.invalidInput.is(error) ? refusal(400, error.detail) : error;
    }
    return accepted;
  };
  const status = () => {
    const { journal, warnings } = current();
    const last = journal.runs.at(-1);
    return json({ ...(last === undefined ? { state: "idle" } : summaryOf(last)), warnings });
  };
  const manifest = async ({ params }: PdHttpRequest) => {
    const { journal } = current();
    const id = idOf(params["id"] ?? "");
    const run = journal.runs.find((each) => each.id === id);
    if (run === undefined) throw refusal(404, `unsafe recovery ${id} is not in the history`);
    return json({ ...summaryOf(run), ranges: await journal.manifest(run) });
  };
  // Plans have paths of their own: a server that ignored a "dry-run" field would start a real recovery.
  return [
    { method: "POST", path: base, handle: start },
    { method: "POST", path: `${base}/plan`, handle: async (request) => json(await current().dryRun(requestOf(request), request.signal)) },
    { method: "POST", path: `${base}/plan/:hash`, handle: start },
    { method: "POST", path: `${base}/abort`, handle: abort },
    { method: "GET", path: `${base}/show`, handle: async () => json(await current().show()) },
    { method: "GET", path: `${base}/status`, handle: status },
    { method: "GET", path: `${base}/history`, handle: () => json(current().journal.runs.map(summaryOf)) },
    { method: "GET", path: `${base}/history/:id`, handle: manifest },
  ];
}

function requestOf(request: PdHttpRequest): RecoveryRequest {
  const body = objectOf(request);
  const unknown = Object.keys(body).find((field) => !knownFields.includes(field));
  if (unknown !== undefined) throw refusal(400, `unknown field ${unknown}; for a dry run, POST to ${base}/plan`);
  const isAutoDetect = body["auto-detect"] === true;
  const { stores = isAutoDetect ? [] : null, timeout = defaultTimeoutS } = body;
  if (!Array.isArray(stores) || !stores.every((id) => Number.isSafeInteger(id) && id >= 0)) throw refusal(400, "Store ids are invalid");
  if (isAutoDetect && stores.length > 0) throw refusal(400, "auto-detect and store ids cannot be combined");
  if (typeof timeout !== "number" || timeout <= 0 || timeout > timeoutSMax) throw refusal(400, "timeout is invalid");
  return { failedStores: [...new Set<number>(stores)], isAutoDetect, timeoutMs: timeout * 1000, planHash: request.params["hash"] ?? null };
}

function summaryOf(run: RunRecord) {
  return {
    id: run.id,
    state: run.state,
    failed_stores: run.failedStores,
    auto_detect: run.isAutoDetect,
    plan: run.planHash,
    started: timeText(run.startedMs),
    ended: run.endedMs === null ? null : timeText(run.endedMs),
    error: run.error,
    dr_recovery_point: run.drRecoveryPoint ?? null,
  };
}
