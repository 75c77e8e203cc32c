/** Parses values from paths, queries and bodies, with upstream PD's error messages. */
import { isRecord } from "@skein/base";
import { jsonKind, notUint } from "../core/value-words.ts";
import { pdErrors } from "../errors.ts";
import { HttpRefusal, inputRefusal, type PdHttpAnswer, type PdHttpRequest, refusal } from "./http-routes.ts";

/** A path's parameter as an id; 400 with the words of upstream PD's number parser. */
export function idOf(text: string): number {
  if (!/^\d+$/.test(text)) throw refusal(400, notUint(text));
  const id = Number(text);
  if (!Number.isSafeInteger(id)) throw refusal(400, `strconv.ParseUint: parsing ${JSON.stringify(text)}: value out of range`);
  return id;
}

/** A store's id in a path: its refusal is an object, that of other ids a text. */
export function storeIdOf(text: string): number {
  try {
    return idOf(text);
  } catch (error) {
    if (error instanceof HttpRefusal) throw inputRefusal(error.message, { Func: "ParseUint", Num: text, Err: {} });
    throw error;
  }
}

/** A temporary change that was taken for a lasting one would stay after its caller has died. */
export function refuseTemporary({ query }: PdHttpRequest): void {
  if (!query.has("ttlSecond")) return;
  throw refusal(400, pdErrors.unsupported(["ttlSecond (a temporary change)", "Set the value, and set it back afterwards."]).detail);
}

const yes = new Set(["1", "t", "T", "TRUE", "true", "True"]);
const no = new Set(["0", "f", "F", "FALSE", "false", "False"]);

/** `name=true` of a query; false when it is absent, 400 for what is neither. */
export function flagOf(request: PdHttpRequest, name: string): boolean {
  const text = request.query.get(name);
  if (text === null || no.has(text)) return false;
  if (!yes.has(text)) throw refusal(400, `strconv.ParseBool: parsing ${JSON.stringify(text)}: invalid syntax`);
  return true;
}

/** The body as an object; 400 for anything else. */
export function objectOf(request: PdHttpRequest): Readonly<Record<string, unknown>> {
  const value = request.json();
  if (!isRecord(value)) throw wrongType(value, "map[string]interface {}", request.body.length);
  return value;
}

/** The error for a value that does not match upstream PD's Go type, with its offset in the body. */
export function wrongType(value: unknown, type: string, offset: number): HttpRefusal {
  const kind = jsonKind(value);
  return inputRefusal(`json: cannot unmarshal ${kind} into Go value of type ${type}`, {
    Value: kind,
    Type: {},
    Offset: offset,
    Struct: "",
    Field: "",
  });
}

export function compact(value: unknown, status = 200): PdHttpAnswer {
  return { status, json: value, isCompact: true };
}

/** `limit=` of a query; at most ten thousand and a bit, as in upstream PD. */
export function limitOf(request: PdHttpRequest, fallback = 16): number {
  const text = request.query.get("limit");
  if (text === null || text === "") return fallback;
  if (!/^-?\d+$/.test(text)) throw refusal(400, `strconv.Atoi: parsing ${JSON.stringify(text)}: invalid syntax`);
  const limit = Number(text);
  return limit <= 0 ? fallback : Math.min(limit, 10_240);
}
