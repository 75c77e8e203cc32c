import { isCodedError } from "@skein/base";
import { addressOf } from "../topology/instances.ts";
import type { Instance, Role } from "../topology/types.ts";
import { dmApi } from "./dm-api.ts";
import type { MemberHttp, MemberRequest } from "./member-http.ts";
import { pdApi, storeAt } from "./pd-api.ts";

const probes: Partial<Record<Role, MemberRequest>> = {
  "dm-master": { path: "/status" },
  "dm-worker": { path: "/status" },
  pd: { path: "/pd/ping" },
  tikv: { path: "/status" },
  tidb: { path: "/status" },
  pump: { path: "/status" },
  drainer: { path: "/status" },
  cdc: { path: "/status" },
  prometheus: { path: "/-/ready", plain: true },
  // It is ready once it listens. Plain HTTP gets an answer from one that has not been restarted with TLS yet, too.
  alertmanager: { path: "/-/ready", plain: true, tolerate: /HTTP request to an HTTPS server/ },
  grafana: { path: "/login", plain: true },
  node_exporter: { path: "/", plain: true },
  blackbox_exporter: { path: "/", plain: true },
};

export const hasProbe = (role: Role): boolean => role in probes;

export const apiAddressOf = (instance: Instance): string => addressOf(instance.manageHost, instance.statusPort);

export const apiAddressesOf = (instances: readonly Instance[], role: Role): string[] =>
  instances.filter((each) => each.role === role).map(apiAddressOf);

/** Null if the instance's own API responds, even without a quorum, or if its role has no known API. */
export function whyNotResponding(http: MemberHttp, instance: Instance): Promise<string | null> {
  const probe = probes[instance.role];
  return probe === undefined ? Promise.resolve(null) : http.ask([apiAddressOf(instance)], probe, () => null).catch(reasonOf);
}

/** Null if the instance responds and has taken its place in the cluster of `all`. */
export async function whyNotReady(http: MemberHttp, instance: Instance, all: readonly Instance[]): Promise<string | null> {
  return (await whyNotResponding(http, instance)) ?? whyNotMember(http, instance, all).catch(reasonOf);
}

/** Asks the store itself, because the placement driver's count lags behind. */
export function leaderCountOf(http: MemberHttp, store: Instance): Promise<number> {
  return http.ask([apiAddressOf(store)], { path: "/metrics" }, (text) =>
    Number(/^tikv_raftstore_region_count\{type="leader"\} (\S+)/m.exec(text)?.[1] ?? 0),
  );
}

async function whyNotMember(http: MemberHttp, instance: Instance, all: readonly Instance[]): Promise<string | null> {
  const { role, name } = instance;
  const own = [apiAddressOf(instance)];
  if (role === "dm-master") await dmApi(http, own).leader();
  if (role === "pd") await pdApi(http, own).leader();
  if (role === "dm-worker") {
    const stage = (await dmApi(http, apiAddressesOf(all, "dm-master")).workers()).find((each) => each.name === name)?.stage;
    if (stage === undefined || stage === "offline") return "it has not joined the masters";
  }
  if (role === "tikv") {
    // Older TiKV releases have no such page.
    await http.ask(own, { path: "/ready", tolerate: /not found/i }, () => {});
    const state = storeAt(await pdApi(http, apiAddressesOf(all, "pd")).stores(), instance)?.state;
    if (state !== "Up" && state !== "Offline") return `the placement driver reports it as ${state ?? "unknown"}`;
  }
  return null;
}

function reasonOf(error: unknown): string {
  if (!isCodedError(error)) throw error;
  return `${error.detail}: ${error.rawCause}`;
}
