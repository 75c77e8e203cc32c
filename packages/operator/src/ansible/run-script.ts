import { posix } from "node:path";
import { topologyErrors } from "../errors/topology-errors.ts";
import { wordsOf } from "./inventory.ts";

export interface RunScript {
  readonly deployDir: string;
  readonly logDir: string | undefined;
  /** By name, without dashes. */
  readonly flags: ReadonlyMap<string, string>;
}

/** Reads a run script that DM-Ansible generated, without running it. */
export function parseRunScript(text: string, place: string): RunScript {
  const written = text
    .replaceAll(/\\\r?\n/g, " ")
    .split("\n")
    .flatMap(wordsOf);
  const deployDir = written.find((word) => word.startsWith("DEPLOY_DIR=/"))?.slice("DEPLOY_DIR=".length);
  if (deployDir === undefined) throw topologyErrors.ansible([place, "it sets no absolute DEPLOY_DIR"]);
  const expand = (word: string) => word.replaceAll(/\$\{DEPLOY_DIR\}|\$DEPLOY_DIR/g, () => deployDir);
  const flags = new Map<string, string>();
  for (const word of written) {
    const [, name, value = ""] = /^--?([\w.-]+)=(.*)$/.exec(word) ?? [];
    if (name !== undefined) flags.set(name, expand(value));
  }
  const logFile = flags.get("log-file") ?? /^[^#\n]*\btee [^"\n]*"([^"]+)"/m.exec(text)?.[1];
  return { deployDir, flags, logDir: logFile && posix.dirname(posix.resolve(deployDir, expand(logFile))) };
}
