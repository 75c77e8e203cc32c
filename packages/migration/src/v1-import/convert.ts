/** Sources and subtasks of DM 1.0 as today's configurations. */
import { Secret, stringifyToml } from "@skein/base";
import { admitTask } from "../config/admit-task.ts";
import { createPasswordCipher, parseSecretKey } from "../config/crypto.ts";
import type { SourceConfig } from "../config/source-config.ts";
import { parseSource } from "../config/source-yaml.ts";
import { subtaskFromToml } from "../config/stored.ts";
import type { SubtaskConfig } from "../config/subtask-config.ts";
import { taskToYaml } from "../config/task-yaml.ts";

/** Part of the file format and not a secret: every DM 1.0 obscures passwords with this published key. */
const v1Cipher = createPasswordCipher(
  parseSecretKey("a529b7665997f043a30ac8fadcb51d6aa032c226ab5b7750530b12b8c1a16a48"),
  (length) => new Uint8Array(length),
);

/** The settings of dump and load are left behind, because only tasks that have finished their copy are imported. */
const unchangedKeys = [
  "name",
  "mode",
  "source-id",
  "meta-schema",
  "timezone",
  "case-sensitive",
  "to",
  "route-rules",
  "filter-rules",
  "worker-count",
  "batch",
  "safe-mode",
];

/** The password is in clear. */
export function convertSource(yaml: string, file: string): SourceConfig {
  const source = parseSource(yaml, { file });
  return { ...source, enableRelay: false, from: withPassword(source.from, (text) => v1Cipher.decrypt(text)) };
}

export function withPassword<T extends { readonly password: Secret }>(server: T, change: (password: string) => string): T {
  return { ...server, password: new Secret(change(server.password.reveal())) };
}

export type V1Settings = Readonly<Record<string, unknown>>;

/** Passwords are in clear. Throws for a task that cannot be taken over. */
export function convertSubtask(old: V1Settings, source: SourceConfig): SubtaskConfig {
  if (Array.isArray(old["mapping-rule"]) && old["mapping-rule"].length > 0) throw new Error("`column-mappings` are not supported");
  // Its checkpoint does not show which shards wait at a statement.
  if (old["is-sharding"] === true) throw new Error("it merges shards; start it with `shard-mode` from a position where no DDL is pending");
  const meta = old["meta"] as V1Settings | undefined;
  const converted = stringifyToml({
    ...Object.fromEntries(unchangedKeys.map((key) => [key, old[key]])),
    "online-ddl": Boolean(old["online-ddl-scheme"]),
    "block-allow-list": old["block-allow-list"] ?? old["black-white-list"],
    meta: meta && {
      "binlog-name": sourceFileOf(String(meta["BinLogName"] ?? meta["binlog-name"])),
      "binlog-pos": meta["BinLogPos"] ?? meta["binlog-pos"],
    },
  });
  const subtask = subtaskFromToml(converted, source);
  admitTask(taskToYaml([subtask]), new Map([[source.sourceId, source]]), { decrypt: (text) => text });
  return { ...subtask, to: withPassword(subtask.to, (text) => v1Cipher.decrypt(text)) };
}

/** DM 1.0 writes the number of its relay directory into file names: `mysql-bin|000002.000017` is the source's `mysql-bin.000017`. */
export function sourceFileOf(relayFile: string): string {
  return relayFile.replace(/\|\d+(?=\.\d+$)/, "");
}
