/** Errors that any server's process can end with. */
import { define } from "../core/errors.ts";
import { isRecord } from "../core/is-record.ts";

export const processErrors = {
  unusablePath: define({
    code: 62101,
    class: "process",
    scope: "internal",
    level: "high",
    message: (path: string) => `cannot use ${path}`,
    workaround:
      "Please check that this user may read and write there and that the disk has space, or configure another path. Then start the process again.",
  }),
  newerFormat: define({
    code: 72304,
    class: "process",
    scope: "internal",
    level: "high",
    message: (kind: string, place: string, found: string, known: number) =>
      `the ${kind} ${place} has format ${found}, this version reads up to ${known}`,
    workaround: "Start the version that wrote it, or a newer one.",
  }),
};

/** Gives a code to a file system's error that nothing has explained on its way up. Other errors stay as they are. */
export function explainFileError(error: unknown): unknown {
  if (!isRecord(error)) return error;
  const { path, syscall } = error;
  const isOfFile = typeof path === "string" && typeof syscall === "string" && !syscall.startsWith("spawn");
  return isOfFile ? processErrors.unusablePath([path], error) : error;
}
