import { join, resolve } from "node:path";
import { type Terminal, tiupHome } from "@skein/base";

export type Environment = Terminal["env"];

/** A component's own data. For `dm` and `cluster` it holds `clusters/`, `audit/` and `packages/`. */
export const storageFolder = (env: Environment, component: string): string =>
  resolve(env.TIUP_COMPONENT_DATA_DIR || join(tiupHome(env), "storage", component));
