import { builtFrom, ConfigError, causeText, FlagError, openToml, parseFlags, type ServerText } from "@skein/base";
import { releaseVersion } from "../session/variables/definitions.ts";
import { type Config, readConfig } from "./config.ts";
import { flags, help } from "./flags.ts";
import { tidbFlags } from "./tidb-keys.ts";

export type Launch = { readonly kind: "run"; readonly config: Config } | ServerText;
type ReadFile = (path: string) => string;

const print = (text: string): ServerText => ({ kind: "text", to: "stdout", text, code: 0 });
const refuse = (why: string, code: number): ServerText => ({ kind: "text", to: "stderr", text: `tidb-server: ${why}\n`, code });

/** What a command line asks for. */
export function launch(argv: readonly string[], readFile: ReadFile): Launch {
  try {
    return decide(argv, readFile);
  } catch (error) {
    if (error instanceof FlagError) return refuse(`${error.message}; see tidb-server -help`, 2);
    if (error instanceof ConfigError) return refuse(error.message, 1);
    throw error;
  }
}

function decide(argv: readonly string[], readFile: ReadFile): Launch {
  const { values, rest } = parseFlags([...flags, ...tidbFlags], argv);
  if (rest.length > 0) throw new FlagError(`unexpected argument "${rest[0]}"`);
  if (values.get("help") || values.get("h")) return print(help);
  if (values.get("V") || values.get("version")) return print(versionText());
  if (values.get("initialize-secure") && values.get("initialize-insecure"))
    throw new FlagError("-initialize-secure contradicts -initialize-insecure");
  const path = String(values.get("config") ?? "");
  const config = readConfig(values, openToml(path === "" ? "" : configText(path, readFile), path));
  if (values.get("config-check"))
    return print([...config.ignored.map((setting) => `${setting} has no effect`), "config check successful\n"].join("\n"));
  if (config.store === "tikv" && config.endpoints.length === 0) throw new FlagError("-path is required, for example -path 127.0.0.1:2379");
  if (config.store === "memory" && config.endpoints.length > 0)
    throw new FlagError("-store memory does not use a cluster, so it takes no -path");
  return { kind: "run", config };
}

function configText(path: string, readFile: ReadFile): string {
  try {
    return readFile(path);
  } catch (error) {
    if (error instanceof ConfigError) throw error;
    throw new ConfigError([{ file: path, path: "", kind: "value", message: `cannot be read: ${causeText(error)}` }]);
  }
}

function versionText(): string {
  const { commit, time } = builtFrom();
  return `Release Version: ${releaseVersion}\nEdition: Skein\nGit Commit Hash: ${commit}\nUTC Build Time: ${time}\n`;
}
