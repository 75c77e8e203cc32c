import { type CodedError, isCodedError } from "@skein/base";
import { operationErrors } from "../errors/operation-errors.ts";

export const asCoded = (error: unknown): CodedError => (isCodedError(error) ? error : operationErrors.unexpected([], error));

/** What happened, without the code and the advice. */
export function reasonOf(error: unknown): string {
  const { detail, rawCause } = asCoded(error);
  return rawCause === "" ? detail : `${detail}: ${rawCause}`;
}
