/** Lets the test process act as the control machine inside the hosts' network namespace. */
import { spawn } from "node:child_process";
import { connect, type Server, type Socket } from "node:net";
import { join } from "node:path";
import { pipeline } from "node:stream";
import { type Network, nodeWorld, unlessAborted, type World } from "@skein/base";
import type { SocketRequest } from "./socket-helper.ts";

export interface Inside {
  /** Its child processes and outgoing connections are inside the hosts' network. */
  readonly world: World;
  /** Makes a server on this machine's 127.0.0.1 reachable for the hosts at `controlAddress`, on the same port. */
  expose(port: number): Promise<void>;
}

export const controlAddress = "203.0.113.1";

export function enterNetwork(namespace: string, cleanup: AsyncDisposableStack): Inside {
  const enter = `--net=${namespace}`;
  const open = startHelper(enter, cleanup);
  const outside = nodeWorld();
  const connectPlain: Network["connect"] = ({ host, port, timeoutMs = 60_000, signal }) => {
    const limit = signal ?? new AbortController().signal;
    const opening = (open({ action: "connect", host, port, timeoutMs }) as Promise<Socket>).then((socket) =>
      limit.aborted ? socket.destroy() : socket.setNoDelay(),
    );
    return unlessAborted(opening, limit);
  };
  const connectInside: Network["connect"] = async (options) => {
    const over = options.over ?? (await connectPlain(options));
    return options.tls === undefined ? over : outside.network.connect({ ...options, over });
  };
  return {
    world: {
      ...outside,
      network: { ...outside.network, connect: connectInside },
      processes: {
        ...outside.processes,
        spawn: (command, args, options) => outside.processes.spawn("nsenter", [enter, command, ...args], options),
        run: (command, args, options) => outside.processes.run("nsenter", [enter, command, ...args], options),
      },
    },
    expose: async (port) => {
      const server = (await open({ action: "listen", host: controlAddress, port })) as Server;
      const closing = new AbortController();
      server.on("connection", (socket) =>
        pipeline(
          socket.setNoDelay(),
          connect({ host: "127.0.0.1", port, noDelay: true, signal: AbortSignal.any([closing.signal]) }),
          socket,
          () => {},
        ),
      );
      cleanup.defer(() => {
        server.close();
        closing.abort();
      });
    },
  };
}

function startHelper(enter: string, cleanup: AsyncDisposableStack): (request: Omit<SocketRequest, "id">) => Promise<unknown> {
  const helper = spawn("nsenter", [enter, process.execPath, join(import.meta.dirname, "socket-helper.ts")], {
    stdio: ["ignore", "ignore", "inherit", "ipc"],
  });
  cleanup.defer(() => void helper.kill());
  const waiting = new Map<number, PromiseWithResolvers<unknown>>();
  helper.on("message", ({ id, error }: { id: number; error?: object }, handle) => {
    if (error === undefined) waiting.get(id)?.resolve(handle);
    else waiting.get(id)?.reject(Object.assign(new Error(), error));
    waiting.delete(id);
  });
  let lastId = 0;
  return (request) => {
    const reply = Promise.withResolvers<unknown>();
    waiting.set(++lastId, reply);
    helper.send({ ...request, id: lastId });
    return reply.promise;
  };
}
