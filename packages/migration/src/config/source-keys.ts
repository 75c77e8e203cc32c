/** The keys of source.yaml, in the order of a printed file. */
import { type ApiKey, block, choice, flag, idle, listOf, maybe, nested, text, unprinted, whole, withoutDefault } from "./keys.ts";
import { databaseKeys, filterKeys } from "./rule-keys.ts";
import { checkerKeys } from "./unit-keys.ts";

const api = (path: string): { readonly api: ApiKey } => ({ api: { path, isAlwaysShown: true } });

const purgeKeys = block({
  interval: whole("interval", 3600, "seconds between checks; 0 disables purging", { minimum: -1, ...api("purge.interval") }),
  expires: whole("expires", 0, "hours after which a file is removed; 0 keeps them", api("purge.expires")),
  remainSpace: whole("remain-space", 15, "GB of free space under which files are removed", api("purge.remain_space")),
});

export const sourceKeys = block({
  enable: flag("enable", true, "its tasks may run", api("enable")),
  enableGtid: flag("enable-gtid", false, "positions are GTID sets", api("enable_gtid")),
  autoFixGtid: unprinted("auto-fix-gtid"),
  relayDir: text("relay-dir", "", "folder of relay files", api("relay_config.relay_dir")),
  metaDir: unprinted("meta-dir"),
  flavor: choice("flavor", ["", "mysql", "mariadb"], "detected from the server by default", api("flavor")),
  charset: unprinted("charset"),
  enableRelay: flag("enable-relay", false, "the binlog is pulled to the worker's disk", api("relay_config.enable_relay")),
  relayBinlogName: text("relay-binlog-name", "", "first file to pull", api("relay_config.relay_binlog_name")),
  relayBinlogGtid: text("relay-binlog-gtid", "", "or the GTID set to begin after", api("relay_config.relay_binlog_gtid")),
  sourceId: text("source-id", "", "the source's name, at most 32 characters", {
    api: { path: "source_name", isAlwaysShown: true },
  }),
  from: maybe("from", withoutDefault(databaseKeys), "the server"),
  purge: nested("purge", purgeKeys, "which relay files are removed"),
  checker: nested("checker", checkerKeys, "how paused tasks resume automatically"),
  serverId: whole("server-id", 0, "server id used as a replica; random by default", { maximum: 4_294_967_295 }),
  tracer: idle("tracer", {}),
  caseSensitive: flag("case-sensitive", false, "patterns are case-sensitive in all tasks of this source"),
  filters: listOf("filters", filterKeys, "added to the filters of all its tasks; `Ignore` beats `Error` beats `Do`, and `Do` rules add up"),
});
export type SourceShape = (typeof sourceKeys.schema)["static"];
