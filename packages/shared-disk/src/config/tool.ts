import type { Logger, Terminal, World } from "@skein/base";
import type { Language, Text } from "../text.ts";

/** What every program of the cluster is given, by its launcher or by a test. */
export interface Tool {
  /** Applies DM_PATH_MAP and DM_HOST_MAP, so programs print and store paths and hosts as the user wrote them. */
  readonly world: World;
  readonly terminal: Terminal;
  readonly argv: readonly string[];
  readonly language: Language;
  /** Aborted by SIGTERM and SIGINT: a request to stop in good order. */
  readonly signal: AbortSignal;
  /** The length of a second in configuration files: 1000, divided by DM_TIME_SCALE. */
  readonly secondMs: number;
  readonly pid: number;
  readonly hostName: string;
  /** Of this host's network interfaces that are up and have a carrier. */
  readonly runningAddresses: () => string[];
  /** The IP addresses that a host name or an address stands for; none if the name is unknown. */
  readonly addressesOf: (host: string) => Promise<string[]>;
  /** Prints a line in the user's language. */
  readonly say: (line: Text | string) => void;
  /** `2024-12-18 16:49:23.812`, in the local time zone. */
  readonly localTime: (ms: number) => string;
  /** Sends `world.log` to `dm_<name>_YYYYMM.log` in $DM_HOME/log, or else in `log` next to `configFile`. */
  readonly openLog: (name: string, configFile?: string) => void;
  /** A further log, `<stem>_YYYYMM.log` in the same folder. */
  readonly sideLog: (stem: string) => Logger;
}

/** Returns the exit code. The launcher prints what it throws, and ends the process at once in both cases. */
export type Program = (tool: Tool) => Promise<number>;
