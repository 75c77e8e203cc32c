/** How a command reaches hosts and members. */
import { userInfo } from "node:os";
import { join } from "node:path";
import { isCodedError, readClientCertificate, type TlsFiles, type World } from "@skein/base";
import { hostErrors } from "../errors/host-errors.ts";
import { operationErrors } from "../errors/operation-errors.ts";
import { createMemberHttp } from "../members/member-http.ts";
import { findCredential } from "../remote/credentials.ts";
import { createHostPool, type HostPool, type SshClient } from "../remote/host-pool.ts";
import { openJumpHost } from "../remote/jump-host.ts";
import { openKnownHosts } from "../remote/known-hosts.ts";
import { type Cluster, keyFileOf } from "../run/cluster-store.ts";
import type { Account, Context } from "./command.ts";

type Basics = Pick<Context, "world" | "env" | "flags" | "prompts">;

/** Connections stay open until `resources` is disposed. A trial of a cluster that does not exist records no host keys. */
export function createAccess(
  basics: Basics,
  isTrial: boolean,
  resources: AsyncDisposableStack,
): Pick<Context, "host" | "account" | "http"> {
  const { world, env, flags } = basics;
  let pool: HostPool | undefined;
  let account: Promise<Account> | undefined;
  return {
    account: (topology) => (account ??= findAccount(basics, chosenClient(basics) ?? topology?.global.ssh_type)),
    host: (cluster, at, as = deployAccount(cluster, keyFileOf(cluster))) => {
      pool ??= resources.use(
        createHostPool(world, {
          client: chosenClient(basics) ?? cluster.meta.topology.global.ssh_type,
          knownHostsFile: isTrial || cluster.folder === "" ? undefined : join(cluster.folder, "ssh", "known_hosts"),
          connectTimeoutMs: flags.number("ssh-timeout") * 1000,
          commandTimeoutMs: flags.number("wait-timeout") * 1000,
          hasJumpHost: flags.has("ssh-proxy-host"),
          env,
        }),
      );
      return pool.get({ host: at.manageHost, port: at.sshPort, ...as });
    },
    http: async (cluster, timeoutMs) => createMemberHttp(world, { timeoutMs, tls: await clientCertificateOf(world, cluster) }),
  };
}

/** Undefined for a cluster without TLS. */
export async function clientCertificateOf({ disk }: World, { folder, meta }: Cluster): Promise<TlsFiles | undefined> {
  if (!meta.topology.global.enable_tls) return undefined;
  return readClientCertificate(disk, join(folder, "tls")).catch((error: unknown) => {
    throw operationErrors.readFailed([join(folder, "tls")], error);
  });
}

/** With `--ssh-proxy-host`, a World whose connections go through that host. */
export async function withJumpHost(
  { world, env, flags, prompts }: Basics,
  storage: string,
  resources: AsyncDisposableStack,
): Promise<World> {
  if (!flags.has("ssh-proxy-host")) return world;
  const host = flags.text("ssh-proxy-host");
  try {
    const credential = await findCredential(world, {
      usePassword: flags.bool("ssh-proxy-use-password"),
      identityFile: flags.text("ssh-proxy-identity-file"),
      env,
      askSecret: (prompt) => prompts.askSecret(`Jump host ${host}: ${prompt}`),
    });
    const login = { host, port: flags.number("ssh-proxy-port"), user: flags.text("ssh-proxy-user") || userInfo().username, credential };
    const knownHosts = openKnownHosts(world, env, join(storage, "known_jump_hosts"));
    const network = await openJumpHost(world, login, { knownHosts, connectTimeoutMs: flags.number("ssh-proxy-timeout") * 1000 });
    return { ...world, network: resources.use(network) };
  } catch (error) {
    if (!isCodedError(error) || error.code === hostErrors.hostKeyChanged.code) throw error;
    throw error.with({ workaround: `Check the jump host ${host} and the --ssh-proxy-* flags.` });
  }
}

export const deployAccount = ({ meta }: Cluster, file: string): Account => ({ user: meta.user, credential: { kind: "key", file } });

/** Undefined leaves the choice to the topology. */
export function chosenClient({ flags, env }: Pick<Basics, "flags" | "env">): SshClient | undefined {
  const isNative = flags.has("native-ssh") ? flags.bool("native-ssh") : /^(true|1|enable)$/i.test(env["TIUP_NATIVE_SSH"] ?? "");
  if (isNative) return "system";
  return flags.has("ssh") ? (flags.text("ssh") as SshClient) : undefined;
}

async function findAccount({ world, env, flags, prompts }: Basics, client: SshClient | undefined): Promise<Account> {
  const user = flags.text("user") || userInfo().username;
  const usePassword = flags.bool("password");
  // A local shell ignores the credential, except for a password that sudo asks for.
  if (client === "none" && !usePassword) return { user, credential: { kind: "agent", socket: "" } };
  const askSecret = (prompt: string) => prompts.askSecret(prompt);
  return { user, credential: await findCredential(world, { usePassword, identityFile: flags.text("identity_file"), env, askSecret }) };
}
