import type { World } from "@skein/base";
import { connectBuiltin } from "./builtin-ssh.ts";
import { type Login, labelOf } from "./connection.ts";
import type { Host } from "./host.ts";
import { openKnownHosts } from "./known-hosts.ts";
import { connectLocal } from "./local-shell.ts";
import { ShellHost } from "./shell-host.ts";
import { connectSystem, connectSystemRelayed } from "./system-ssh.ts";

export type SshClient = "builtin" | "system" | "none";

export interface HostPoolOptions {
  readonly client: SshClient;
  /** Only the World's network leads to the hosts. */
  readonly hasJumpHost?: boolean;
  /** Undefined: the keys of new hosts are not recorded. */
  readonly knownHostsFile: string | undefined;
  readonly connectTimeoutMs: number;
  readonly commandTimeoutMs: number;
  readonly env: Readonly<Record<string, string | undefined>>;
}

/** Keeps one connection per login until it is disposed. */
export interface HostPool extends AsyncDisposable {
  get(login: Login): Host;
}

export function createHostPool(world: World, options: HostPoolOptions): HostPool {
  const knownHosts = openKnownHosts(world, options.env, options.knownHostsFile);
  const system = options.hasJumpHost ? connectSystemRelayed : connectSystem;
  const connect = { builtin: connectBuiltin, system, none: connectLocal }[options.client];
  const hosts = new Map<string, ShellHost>();
  return {
    get: (login) => {
      const key = `${labelOf(login)} ${JSON.stringify(login.credential)}`;
      const host =
        hosts.get(key) ??
        new ShellHost(world, login, options.commandTimeoutMs, (signal) => connect(world, login, { ...options, knownHosts }, signal));
      hosts.set(key, host);
      return host;
    },
    [Symbol.asyncDispose]: async () => {
      await Promise.all([...hosts.values()].map((host) => host[Symbol.asyncDispose]()));
    },
  };
}
