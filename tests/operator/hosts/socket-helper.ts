/** Runs inside the hosts' network and hands sockets to the test process, which cannot enter a namespace itself. */
import { createServer, Socket } from "node:net";

export interface SocketRequest {
  readonly id: number;
  readonly action: "connect" | "listen";
  readonly host: string;
  readonly port: number;
  /** Applied here, so that a slow hand-over does not count as a dead host. */
  readonly timeoutMs?: number;
}

process.on("disconnect", () => process.exit());
process.on("message", ({ id, action, host, port, timeoutMs = 0 }: SocketRequest) => {
  // Paused, so that what a server says first is left for the test process to read.
  const handle = action === "connect" ? new Socket().pause().connect(port, host) : createServer().listen(port, host);
  if (handle instanceof Socket)
    handle.setTimeout(timeoutMs, () => {
      if (handle.connecting) handle.destroy(Object.assign(new Error(`connect ETIMEDOUT ${host}:${port}`), { code: "ETIMEDOUT" }));
    });
  handle.once("error", ({ message, code }: NodeJS.ErrnoException) => process.send?.({ id, error: { message, code } }));
  handle.once(action === "connect" ? "connect" : "listening", () =>
    process.send?.({ id }, handle, {}, () => {
      if (!(handle instanceof Socket)) handle.close();
    }),
  );
});
