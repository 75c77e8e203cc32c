/** The Status column of `display`. */
import { isCodedError } from "@skein/base";
import type { Instance } from "../topology/types.ts";
import { type DmWorker, dmApi } from "./dm-api.ts";
import type { MemberHttp } from "./member-http.ts";
import { pdApi, type Store, storeAt } from "./pd-api.ts";
import { apiAddressesOf, apiAddressOf, hasProbe, whyNotResponding } from "./readiness.ts";

/** The result is undefined for a role that has no known API. The lists of workers and stores are fetched once. */
export function createStatusReader(http: MemberHttp, all: readonly Instance[]): (instance: Instance) => Promise<string | undefined> {
  let workers: Promise<DmWorker[] | undefined> | undefined;
  let stores: Promise<Store[] | undefined> | undefined;
  return async (instance) => {
    const { role, name } = instance;
    if (!hasProbe(role)) return undefined;
    if (role === "dm-worker") workers ??= ifAvailable(dmApi(http, apiAddressesOf(all, "dm-master")).workers());
    if (role === "tikv") stores ??= ifAvailable(pdApi(http, apiAddressesOf(all, "pd")).stores());
    const responds = (await whyNotResponding(http, instance)) === null;
    if (role === "dm-worker")
      return workerStatus(
        (await workers)?.find((each) => each.name === name),
        responds,
      );
    if (role === "tikv") return storeStatus(storeAt((await stores) ?? [], instance), instance, responds);
    if (!responds) return "Down";
    if (role !== "dm-master" && role !== "pd") return "Up";
    const [api, healthy, leaderless] = role === "pd" ? [pdApi, "Up", "ERR"] : [dmApi, "Healthy", "Unhealthy"];
    const leader = await ifAvailable(api(http, [apiAddressOf(instance)]).leader());
    if (leader === undefined) return leaderless;
    return leader === name ? `${healthy}|L` : healthy;
  };
}

/** Live workers that the topology lacks. One rejoins by itself when a host returns after `scale-in --force`, and can be given a source. */
export async function findStrayWorkers(http: MemberHttp, all: readonly Instance[]): Promise<DmWorker[]> {
  const known = new Set(all.filter(({ role }) => role === "dm-worker").map(({ name }) => name));
  const workers = await ifAvailable(dmApi(http, apiAddressesOf(all, "dm-master")).workers());
  return (workers ?? []).filter(({ name, stage }) => stage !== "offline" && !known.has(name));
}

/** The masters notice a dead worker only when its lease ends, so its own silence counts too. The same holds for stores. */
function workerStatus(worker: DmWorker | undefined, responds: boolean): string {
  if (worker === undefined) return "N/A";
  return responds ? worker.stage.replace(/^./, (first) => first.toUpperCase()) : "Offline";
}

function storeStatus(store: Store | undefined, { offline }: Instance, responds: boolean): string {
  if (store === undefined) return "N/A";
  if (store.state === "Offline" && offline) return "Pending Offline";
  return store.state === "Up" && !responds ? "Disconnected" : store.state;
}

function ifAvailable<T>(request: Promise<T>): Promise<T | undefined> {
  return request.catch((error: unknown) => {
    if (!isCodedError(error)) throw error;
    return undefined;
  });
}
