/** Runs inside the hosts' network and hands sockets to the test process, which cannot enter a namespace itself. */
import { createServer, Socket } from "node:net";

export interface SocketRequest {
  readonly id: number;
  readonly action: "connect" | "listen";
  readonly host: string;
  readonly port: number;
}

process.on("disconnect", () => process.exit());
process.on("message", ({ id, action, host, port }: SocketRequest) => {
  // Paused, so that what a server says first is left for the test process to read.
  const handle = action === "connect" ? new Socket().pause().connect(port, host) : createServer().listen(port, host);
  handle.once("error", ({ message, code }: NodeJS.ErrnoException) => process.send?.({ id, error: { message, code } }));
  handle.once(action === "connect" ? "connect" : "listening", () =>
    process.send?.({ id }, handle, {}, () => {
      if (!(handle instanceof Socket)) handle.close();
    }),
  );
});
