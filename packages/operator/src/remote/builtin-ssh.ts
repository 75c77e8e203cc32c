import { type Duplex, duplexPair } from "node:stream";
import { isCodedError, unlessAborted, type World } from "@skein/base";
import type { Client, ConnectConfig, ServerHostKeyAlgorithm } from "ssh2";
import { hostErrors } from "../errors/host-errors.ts";
import { type Connection, type Login, labelOf, type RemoteProcess } from "./connection.ts";
import { type Credential, readKey } from "./credentials.ts";
import type { KnownHosts } from "./known-hosts.ts";

export interface BuiltinOptions {
  readonly knownHosts: KnownHosts;
  readonly connectTimeoutMs: number;
}

export interface BuiltinConnection extends Connection {
  /** A TCP connection that the host opens. */
  tunnel(host: string, port: number): Promise<Duplex>;
}

/** An sshd that waits for DNS or a directory server accepts connections at once, but is slow to log in. */
const loginMsMax = 30_000;

export async function connectBuiltin(world: World, login: Login, options: BuiltinOptions, signal: AbortSignal): Promise<BuiltinConnection> {
  // Loading the library takes longer than most commands that need no host.
  const { default: ssh2 } = await import("ssh2");
  const { host, port, credential } = login;
  const authentication = await authenticationOf(world, credential);
  const serverHostKey = hostKeyAlgorithms((await options.knownHosts.keysOf(login)).map(({ type }) => type));
  const socket = await world.network.connect({ host, port, timeoutMs: options.connectTimeoutMs, signal }).catch((error: unknown) => {
    throw hostErrors.unreachable([labelOf(login)], error);
  });
  const client = new ssh2.Client();
  const ready = Promise.withResolvers<void>();
  const closed = new Promise<void>((resolve) => socket.once("close", () => resolve()));
  client
    .on("ready", ready.resolve)
    .on("close", () => ready.reject(new Error("the host closed the connection")))
    .on("error", (error) => {
      ready.reject(error.level === "client-authentication" ? hostErrors.loginRefused([labelOf(login), credential.kind]) : error);
      socket.destroy();
    })
    .on("keyboard-interactive", (_name, _instructions, _language, prompts, answer) =>
      answer(prompts.map(() => authentication.password ?? "")),
    );
  try {
    client.connect({
      ...authentication,
      sock: socket,
      algorithms: { serverHostKey },
      username: login.user,
      readyTimeout: Math.max(loginMsMax, options.connectTimeoutMs),
      keepaliveInterval: 5000,
      keepaliveCountMax: 4,
      hostVerifier: (key: Buffer, accept: (valid: boolean) => void) => {
        options.knownHosts
          .verify(login, key)
          .then(() => accept(true))
          .catch(ready.reject);
      },
    });
    await unlessAborted(ready.promise, signal);
  } catch (error) {
    ready.resolve();
    socket.destroy();
    throw isCodedError(error) ? error : hostErrors.unreachable([labelOf(login)], error);
  }
  return {
    closed,
    start: (command) => start(client, command),
    tunnel: (to, toPort) => tunnel(client, to, toPort),
    close: () => {
      client.end();
      socket.destroy();
      return closed;
    },
  };
}

/** A host has keys of several types, and must be asked for one that is known. */
function hostKeyAlgorithms(preferredTypes: readonly string[]): ServerHostKeyAlgorithm[] {
  const all = ["ssh-ed25519", "ecdsa-sha2-nistp256", "ecdsa-sha2-nistp384", "ecdsa-sha2-nistp521", "rsa-sha2-512", "rsa-sha2-256"] as const;
  return [...new Set([...all.filter((name) => preferredTypes.includes(name.replace(/^rsa-.*/, "ssh-rsa"))), ...all])];
}

async function authenticationOf(world: World, credential: Credential): Promise<ConnectConfig> {
  if (credential.kind === "password") return { password: credential.password.reveal(), tryKeyboard: true };
  if (credential.kind === "agent") return { agent: credential.socket };
  return { privateKey: await readKey(world, credential.file), passphrase: credential.passphrase?.reveal() ?? "" };
}

function start(client: Client, command: string): Promise<RemoteProcess> {
  return new Promise((resolve, reject) => {
    client.exec(command, (error, channel) => {
      if (error) return reject(error);
      const exitCode = new Promise<number | null>((exited) => {
        // No code means that a signal ended it, which OpenSSH's client reports as 255.
        channel.once("exit", (code: number | null) => exited(code ?? 255));
        channel.once("close", () => exited(null));
      });
      resolve({ stdin: channel, stdout: channel, stderr: channel.stderr, exitCode, abandon: () => channel.close() });
    });
  });
}

function tunnel(client: Client, host: string, port: number): Promise<Duplex> {
  return new Promise((resolve, reject) => {
    client.forwardOut("127.0.0.1", 0, host, port, (error, channel) => {
      if (error) return reject(error);
      // A channel closes only once its peer agrees, but callers expect `destroy` to act at once, as on a socket.
      const [near, far] = duplexPair({ allowHalfOpen: false });
      for (const side of [channel, far]) side.on("error", () => near.destroy());
      far.pipe(channel).pipe(far);
      resolve(near.once("close", () => channel.unpipe().resume().close()));
    });
  });
}
