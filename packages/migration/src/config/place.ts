/** The location in the user's file that caused an error. It is kept with the coded error, and reported once the file's name is known. */
import { CodedError, isCodedError, lineOf, ValueRefusal } from "@skein/base";
import { dmErrors } from "../errors.ts";

class KeyPlace {
  /** `mysql-instances[0].route-rules` */
  readonly path: string;
  constructor(path: string) {
    this.path = path;
  }
}

/** Runs the reader or check of one key. A refusal or RangeError supplies the problem's description; coded errors keep their code. */
export function at<T>(path: string, run: () => T): T {
  try {
    return run();
  } catch (error) {
    if (error instanceof ValueRefusal || error instanceof RangeError)
      throw placed(dmErrors.configYaml([`${path}: ${error.message}`]).with({ workaround: "Please correct that value." }), path);
    if (isCodedError(error)) throw placed(error, path);
    throw error;
  }
}

/** Keep the innermost location. It replaces a cause that the message already includes. */
function placed(error: CodedError, path: string): CodedError {
  if (error.cause instanceof KeyPlace || !error.detail.includes(error.rawCause)) return error;
  const { code, class: className, scope, level, detail, workaround } = error;
  return new CodedError({ code, class: className, scope, level, detail, rawCause: "", workaround }, new KeyPlace(path));
}

/** Runs the reader of a whole file and adds the location to its errors. `file` is the name, if known. */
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
