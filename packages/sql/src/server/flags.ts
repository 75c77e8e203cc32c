import { type FlagDefinition, flagHelp } from "@skein/base";

export const flags: readonly FlagDefinition[] = [
  { name: "path", kind: "text", help: "addresses of the PD servers, separated by commas" },
  { name: "store", kind: "text", help: "tikv, or memory for a trial that keeps nothing", defaultText: "tikv" },
  { name: "host", kind: "text", help: "address to listen on", defaultText: "0.0.0.0" },
  { name: "P", kind: "number", help: "port for MySQL clients", defaultText: "4000" },
  { name: "socket", kind: "text", help: "Unix socket for MySQL clients on this machine", defaultText: "none" },
  { name: "advertise-address", kind: "text", help: "host under which this server is registered in PD" },
  { name: "status-host", kind: "text", help: "address for /status and /metrics", defaultText: "that of -host" },
  { name: "status", kind: "number", help: "port for /status and /metrics", defaultText: "10080" },
  { name: "lease", kind: "text", help: "how long DDL waits for this server if it dies", defaultText: "20s" },
  { name: "temp-dir", kind: "text", help: "folder for queries that do not fit in memory", defaultText: "the system's" },
  { name: "initialize-insecure", kind: "boolean", help: "in a new cluster, root may connect from anywhere without a password" },
  { name: "initialize-secure", kind: "boolean", help: "in a new cluster, root may connect only from localhost, even with a password" },
  { name: "tls-transition", kind: "text", help: "while a cluster switches TLS on or off: allow, prefer or off" },
  { name: "config", kind: "text", help: "configuration file; flags override it" },
  { name: "config-check", kind: "boolean", help: "check the configuration and exit" },
  { name: "config-strict", kind: "boolean", help: "for TiDB's scripts; unknown keys are always refused" },
  { name: "L", kind: "text", help: "log level: debug, info, warn, error or fatal", defaultText: "info" },
  { name: "log-file", kind: "text", help: "log file", defaultText: "standard error" },
  { name: "log-slow-query", kind: "text", help: "file for slow statements", defaultText: "the log" },
  { name: "V", kind: "boolean", help: "print the version and exit" },
  { name: "version", kind: "boolean", help: "same as -V" },
  { name: "help", kind: "boolean", help: "print this help and exit" },
  { name: "h", kind: "boolean", help: "same as -help" },
];

export const help = flagHelp("tidb-server", "a MySQL-compatible SQL server on the region store", flags, [
  "tidb-server -path 127.0.0.1:2379",
  "tidb-server -config tidb.toml",
  "tidb-server -store memory -host 127.0.0.1",
]);
