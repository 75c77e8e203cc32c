/** A problem in a user's file, with its location. Products turn it into their own coded errors. */

export interface ConfigProblem {
  readonly file: string;
  /** 1-based; absent if the value does not come from a file or the key is missing. */
  readonly line?: number;
  /** `purge.interval`, `mysql-instances[0].source-id`; "" when the text itself cannot be read. */
  readonly path: string;
  readonly kind: "encoding" | "syntax" | "unknown-key" | "type" | "value";
  /** A sentence without file and path. */
  readonly message: string;
}

export class ConfigError extends Error {
  override readonly name = "ConfigError";
  readonly problems: readonly ConfigProblem[];
  constructor(problems: readonly ConfigProblem[]) {
    super(problems.map(formatConfigProblem).join("; "));
    this.problems = problems;
  }
}

/** `dm-worker.toml:3: keepalive-ttl: "60" is text; write 60` */
export function formatConfigProblem({ file, line, path, message }: ConfigProblem): string {
  const place = line === undefined ? file : `${file}:${line}`;
  return path === "" ? `${place}: ${message}` : `${place}: ${path}: ${message}`;
}
