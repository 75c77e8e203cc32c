/** A network whose connections all start at a jump host: those to the hosts' sshd, and those to the members' APIs. */
import type { Duplex } from "node:stream";
import { type Network, unlessAborted, type World } from "@skein/base";
import { type BuiltinConnection, type BuiltinOptions, connectBuiltin } from "./builtin-ssh.ts";
import type { Login } from "./connection.ts";

type Destination = Parameters<Network["connect"]>[0];

/** Logs in at once, so that a problem with the jump host is not reported as many dead hosts, and again after a lost connection. */
export async function openJumpHost(world: World, login: Login, options: BuiltinOptions): Promise<Network & AsyncDisposable> {
  const closing = new AbortController();
  let current: Promise<BuiltinConnection> | undefined;
  const forget = () => {
    current = undefined;
  };
  const connected = () => {
    if (current !== undefined) return current;
    current = connectBuiltin(world, login, options, closing.signal);
    void current.then(({ closed }) => closed).then(forget, forget);
    return current;
  };
  await connected();
  return {
    listen: (at, onConnection) => world.network.listen(at, onConnection),
    connect: async (to) => {
      const over = to.over ?? (await openTunnel(world, connected(), to));
      return to.tls === undefined ? over : world.network.connect({ ...to, over });
    },
    [Symbol.asyncDispose]: async () => {
      closing.abort();
      await current?.then((connection) => connection.close(), forget);
    },
  };
}

async function openTunnel({ clock }: World, jump: Promise<BuiltinConnection>, to: Destination): Promise<Duplex> {
  const { host, port, timeoutMs = 60_000, signal } = to;
  const late = new AbortController();
  const timer = clock.timer(timeoutMs, () =>
    clock.afterTurn(() => late.abort(new Error(`the jump host did not reach it within ${timeoutMs / 1000} s`))),
  );
  const opening = jump.then((connection) => connection.tunnel(host, port));
  try {
    return await unlessAborted(opening, AbortSignal.any([late.signal, ...(signal ? [signal] : [])]));
  } catch (error) {
    opening.then((stream) => stream.destroy()).catch(() => {});
    throw error;
  } finally {
    timer.cancel();
  }
}
