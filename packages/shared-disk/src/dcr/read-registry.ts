/** The DCR for programs that are no members of the cluster. */
import type { Secret } from "@skein/base";
import type { Tool } from "../config/tool.ts";
import type { ClusterConfig } from "./core/cluster-config.ts";
import { hashPassword, matchesPassword } from "./password.ts";
import { Registry } from "./registry.ts";
import { lockForTool } from "./tool-lock.ts";

export interface RegistryContent {
  readonly config: ClusterConfig;
  readonly generation: number;
  readonly isPassword: (password: Secret) => boolean;
}

export async function readRegistry(tool: Tool, paths: readonly string[]): Promise<RegistryContent> {
  await using registry = await Registry.open(tool, paths);
  const { config, generation } = await registry.latestState();
  const settings = await registry.settings();
  return { config, generation, isPassword: (password) => matchesPassword(settings.password, password) };
}

export async function changePassword(tool: Tool, paths: readonly string[], password: Secret): Promise<void> {
  await using registry = await Registry.open(tool, paths);
  await using _lock = await lockForTool(tool, registry.disks);
  await registry.changeSettings({ password: hashPassword(password, tool.world.random) });
}
