/** Requests to the master: their fields, and how what a command throws is answered. */
import { type CodedError, parseDuration } from "@skein/base";
import type { Message } from "@skein/rpc";
import { asCodedError, dmErrors } from "../errors.ts";
import { parseStartTime, startTimeForms } from "../sync/log/core/start-time-text.ts";
import type { CliArgsValue } from "../wire/keys.ts";
import type { Answer } from "../wire/messages.ts";

export const noSignal: AbortSignal = new AbortController().signal;

/** Turns what a method throws into `result: false` with its text; a missing leader, and an abort, stay thrown. */
export function answering(
  act: (request: Message, signal: AbortSignal) => Promise<Message>,
  rest: Message,
  shown: (error: unknown) => CodedError = asCodedError,
): (request: Message, signal?: AbortSignal) => Promise<Message & Answer> {
  return async (request, signal = noSignal) => {
    try {
      return (await act(request, signal)) as Message & Answer;
    } catch (error) {
      if (signal.aborted || dmErrors.notLeader.is(error)) throw error;
      return { result: false, msg: error instanceof StartTimeError ? error.message : shown(error).message, ...rest };
    }
  };
}

/** Answered as its text alone: TiDB DM's answer to a wrong `--start-time` has no code. */
class StartTimeError extends Error {}

/** What applies to the first run only. Null if the request has nothing of the kind. */
export function startArguments(request: Message): CliArgsValue | null {
  const startTime = checkedStartTime(request);
  const duration = text(request, "safeModeDuration");
  if (duration !== "" && parseDuration(duration) === null) throw dmErrors.openapiCommon([`\`${duration}\` is not a duration such as 60s`]);
  return startTime === "" && duration === "" ? null : { start_time: startTime, safe_mode_duration: duration, wait_time_on_stop: "" };
}

export function checkedStartTime(request: Message): string {
  const startTime = text(request, "startTime");
  if (startTime !== "" && parseStartTime(startTime) === null)
    throw new StartTimeError(`${startTimeForms}: cannot parse ${JSON.stringify(startTime)}`);
  return startTime;
}

/** These responses report task file and database errors under the master's class, with the same code. */
export function taskError(error: unknown): CodedError {
  const coded = asCodedError(error);
  return coded.class === "config" || coded.class === "database" ? coded.with({ class: "dm-master" }) : coded;
}

/** One caller at a time for a name; the others are refused with 46024. */
export async function latched<T>(latches: Set<string>, name: string, what: string, act: () => Promise<T>): Promise<T> {
  if (latches.has(name)) throw dmErrors.latchInUse([what, name]);
  latches.add(name);
  try {
    return await act();
  } finally {
    latches.delete(name);
  }
}

export function text(request: Message, field: string): string {
  const value = request[field];
  return typeof value === "string" ? value : "";
}

export function list(request: Message, field: string): readonly string[] {
  const value = request[field];
  return Array.isArray(value) ? (value as string[]) : [];
}
