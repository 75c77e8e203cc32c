import { homedir } from "node:os";
import { join, resolve } from "node:path";
import type { Terminal } from "@skein/base";

export type Environment = Terminal["env"];

/** The folder that holds everything `tiup` keeps on the control machine. */
export const homeFolder = (env: Environment): string => resolve(env.TIUP_HOME || join(env.HOME || homedir(), ".tiup"));

/** A component's own data. For `dm` and `cluster` it holds `clusters/`, `audit/` and `packages/`. */
export const storageFolder = (env: Environment, component: string): string =>
  resolve(env.TIUP_COMPONENT_DATA_DIR || join(homeFolder(env), "storage", component));
