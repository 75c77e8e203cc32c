/** The context of OpenAPI handlers: the request, the master's service and helpers for both. */
import type { World } from "@skein/base";
import type { Metastore } from "@skein/metastore";
import type { Message } from "@skein/rpc";
import type { SubtaskConfig } from "../config/subtask-config.ts";
import type { MasterMethod, MasterService } from "../master/service-context.ts";
import type { CommonWorkerResponse } from "../wire/messages.ts";
import { failure } from "./api-error.ts";

export interface ApiContext {
  readonly world: World;
  readonly service: MasterService;
  readonly store: Metastore;
  /** A password as it is stored → in clear. */
  readonly decrypt: (text: string) => string;
  /** Drops a task's checkpoints in its target. */
  readonly removeMeta: (subtask: SubtaskConfig, signal: AbortSignal) => Promise<void>;
}

export interface ApiRequest {
  readonly params: Readonly<Record<string, string>>;
  readonly query: Readonly<Record<string, unknown>>;
  readonly body: Readonly<Record<string, unknown>>;
  /** Paths in the body. Clients of other versions send such fields, so they are not refused. */
  readonly unknownFields: readonly string[];
  readonly signal: AbortSignal;
}

/** The body of the answer; undefined for none. */
export type ApiHandler = (request: ApiRequest, context: ApiContext) => Promise<unknown>;

/** Calls the master and throws if it refuses the request or any of its sources. */
export async function ask(context: ApiContext, method: MasterMethod, request: Message, signal: AbortSignal): Promise<Message> {
  const answer = await context.service[method](request, signal);
  if (answer["result"] === false) throw failure(textField(answer, "checkResult") || textField(answer, "msg"));
  for (const each of (answer["sources"] ?? []) as readonly Partial<CommonWorkerResponse>[])
    if (each.result === false && method !== "QueryStatus") throw failure(each.msg ?? "");
  return answer;
}

export function textField(message: Message, name: string): string {
  const value = message[name];
  return typeof value === "string" ? value : "";
}

export const list = (data: readonly unknown[]) => ({ data, total: data.length });
export const param = (request: ApiRequest, name: string): string => request.params[name] as string;
