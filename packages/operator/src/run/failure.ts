import { type CodedError, isCodedError } from "@skein/base";
import { operationErrors } from "../errors/operation-errors.ts";

export const asCoded = (error: unknown): CodedError => (isCodedError(error) ? error : operationErrors.unexpected([], error));

/** What happened, without the code and the advice. */
export function reasonOf(error: unknown): string {
  const { detail, rawCause } = asCoded(error);
  return rawCause === "" ? detail : `${detail}: ${rawCause}`;
}

/** For standard error. The format is read from `argv`, because the line may not have parsed. */
export function formatFailure(error: CodedError, argv: readonly string[]): string {
  const { code, workaround } = error;
  return /(^| )--format[= ]json( |$)/.test(argv.join(" "))
    ? `${JSON.stringify({ error: reasonOf(error), code, workaround })}\n`
    : `\nError: [code=${code}] ${reasonOf(error)}\n${workaround}\n`;
}
