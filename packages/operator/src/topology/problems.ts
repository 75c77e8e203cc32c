import { type ConfigDocument, ConfigError, type ConfigProblem, formatConfigProblem, lineOfPath } from "@skein/base";

const shownLinesMax = 20;

/** Collects what is wrong with a file, so that one run reports all of it. */
export class Problems {
  readonly document: ConfigDocument;
  readonly #found: ConfigProblem[] = [];

  constructor(document: ConfigDocument) {
    this.document = document;
  }

  add(path: string, message: string): undefined {
    const line = lineOfPath(this.document, path);
    this.#found.push({ file: this.document.file, ...(line === undefined ? {} : { line }), path, kind: "value", message });
  }

  throwIfAny(): void {
    if (this.#found.length > 0) throw new ConfigError(this.#found.toSorted((a, b) => (a.line ?? 0) - (b.line ?? 0)));
  }
}

/** Runs `read` and turns the problems that it throws into one coded error. */
export function reportingAs<T>(error: (args: [string]) => Error, read: () => T): T {
  try {
    return read();
  } catch (cause) {
    throw cause instanceof ConfigError ? error([indentedList(cause.problems.map(formatConfigProblem))]) : cause;
  }
}

export function indentedList(lines: readonly string[]): string {
  const more = lines.length > shownLinesMax ? [`and ${lines.length - shownLinesMax} more`] : [];
  return [...lines.slice(0, shownLinesMax), ...more].map((line) => `  ${line}`).join("\n");
}
