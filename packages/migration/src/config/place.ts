/** Where in the user's file a refusal has its cause: kept with the coded error, and reported once the file's name is known. */
import { CodedError, isCodedError, lineOf, ValueRefusal } from "@skein/base";
import { dmErrors } from "../errors.ts";

class KeyPlace {
  /** `mysql-instances[0].route-rules` */
  readonly path: string;
  constructor(path: string) {
    this.path = path;
  }
}

/** Runs what reads or checks one key. A refusal or a RangeError is what is wrong, in words; coded errors stay what they are. */
export function at<T>(path: string, run: () => T): T {
  try {
    return run();
  } catch (error) {
    if (error instanceof ValueRefusal || error instanceof RangeError)
      throw placed(dmErrors.configYaml([`${path}: ${error.message}`]), path);
    if (isCodedError(error)) throw placed(error, path);
    throw error;
  }
}

/** The innermost place is the right one. A cause that the message already includes gives way to it. */
function placed(error: CodedError, path: string): CodedError {
  if (error.cause instanceof KeyPlace || !error.detail.includes(error.rawCause)) return error;
  const { code, class: className, scope, level, detail, workaround } = error;
  return new CodedError({ code, class: className, scope, level, detail, rawCause: "", workaround }, new KeyPlace(path));
}

/** Runs what reads a whole file, whose name is `file` where it is known: refusals then say where their cause stands. */
export function inFile<T>(yaml: string, file: string | undefined, run: () => T): T {
  try {
    return run();
  } catch (error) {
    if (file === undefined || !isCodedError(error) || error.rawCause !== "") throw error;
    const path = error.cause instanceof KeyPlace ? error.cause.path : "";
    const line = path === "" ? undefined : lineOf(yaml, path);
    const { code, class: className, scope, level, detail, workaround } = error;
    const rawCause = `${file}${line === undefined ? "" : `:${line}`}${path === "" ? "" : `: ${path}`}`;
    throw new CodedError({ code, class: className, scope, level, detail, rawCause, workaround }, error.cause);
  }
}
