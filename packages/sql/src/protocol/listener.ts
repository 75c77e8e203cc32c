import type { Duplex } from "node:stream";
import { listenOnUnixSocket, type TlsUpgrade } from "@skein/base";
import { socketAddress } from "../accounts/patterns.ts";
import type { SqlService } from "../session/sql-service.ts";
import { Authenticator } from "./authenticator.ts";
import { Connection } from "./connection.ts";

export interface ListenOptions {
  readonly host: string;
  /** 0 takes a free one. */
  readonly port: number;
  readonly tls: TlsUpgrade | null;
}

export interface SqlListener extends AsyncDisposable {
  readonly port: number;
  /** Also serves clients on a Unix socket. */
  addSocket(path: string): Promise<void>;
  /** Refuses new clients, and gives running statements and open transactions this long to finish. */
  drain(graceMs: number): Promise<void>;
}

const timeoutCheckMs = 1000;
const drainCheckMs = 20;
/** Beyond max_connections: room to log in, and so to learn that there is no room. */
const loginsMax = 1000;

export async function listenForClients(service: SqlService, { host, port, tls }: ListenOptions): Promise<SqlListener> {
  const { clock, network } = service.world;
  const authenticator = new Authenticator();
  const connections = new Map<Connection, Promise<void>>();
  let isDraining = false;

  const accept = (socket: Duplex, peer: { readonly address: string; readonly port: number }) => {
    if (isDraining || connections.size >= service.globals.number("max_connections") + loginsMax) {
      socket.destroy();
      return;
    }
    const address = peer.address.replace(/^::ffff:(?=\d+\.)/, "");
    const connection = new Connection(socket, { service, authenticator, tls, id: service.sessions.nextId(), address, port: peer.port });
    connections.set(
      connection,
      connection.serve().finally(() => connections.delete(connection)),
    );
  };
  const listener = await network.listen({ host, port, connectionsMax: Number.POSITIVE_INFINITY }, accept);
  const sockets = new AsyncDisposableStack();
  service.globals.describe({ port: String(listener.port), have_ssl: tls === null ? "DISABLED" : "YES" });

  const closeOverdue = () => {
    for (const connection of connections.keys()) if (connection.isOverdue) connection.close();
    timer = clock.timer(timeoutCheckMs, closeOverdue);
  };
  let timer = clock.timer(timeoutCheckMs, closeOverdue);

  return {
    port: listener.port,
    addSocket: async (path) => {
      sockets.use(await listenOnUnixSocket(path, (socket) => accept(socket, { address: socketAddress, port: 0 })));
      service.globals.describe({ socket: path });
    },
    drain: async (graceMs) => {
      isDraining = true;
      const deadlineMs = clock.monotonicMs() + graceMs;
      while (connections.size > 0 && clock.monotonicMs() < deadlineMs) {
        for (const connection of connections.keys()) connection.drain();
        await clock.sleep(drainCheckMs);
      }
    },
    [Symbol.asyncDispose]: async () => {
      isDraining = true;
      timer.cancel();
      for (const connection of connections.keys()) connection.close();
      await Promise.all([listener.close(), sockets.disposeAsync(), ...connections.values()]);
    },
  };
}
