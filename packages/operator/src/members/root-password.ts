import { type Duplex, duplexPair } from "node:stream";
import { unlessAborted } from "@skein/base";
import { operationErrors } from "../errors/operation-errors.ts";
import { type Host, mustRun } from "../remote/host.ts";
import { quote } from "../remote/quote.ts";
import { listenHost } from "../render/scene.ts";
import { socketOf } from "../render/servers.ts";
import type { Instance, Topology } from "../topology/types.ts";

const accessDenied = 1045;

export interface RootSession extends Disposable {
  setPassword(password: string): Promise<void>;
}

/** Logs in as the root of a new cluster, which has no password and so may log in only on the SQL server's own host. */
export async function openRootSession(host: Host, topology: Topology, server: Instance, timeoutMs: number): Promise<RootSession> {
  // Loaded on demand, to keep the start of other commands fast.
  const { default: mysql } = await import("mysql2/promise");
  const { id } = server;
  using opening = new DisposableStack();
  try {
    const { stream, ended } = relay(host, relayScript(topology, server));
    opening.defer(() => void stream.end());
    const connection = await unlessAborted(mysql.createConnection({ stream, user: "root", connectTimeout: timeoutMs }), ended);
    opening.defer(() => connection.destroy());
    const open = opening.move();
    return {
      setPassword: async (password) => {
        const statement = { sql: "ALTER USER 'root'@'%' IDENTIFIED BY ?", timeout: timeoutMs };
        await unlessAborted(connection.query(statement, [password]), ended).catch((error: Error) => {
          // A server's message may quote the statement, and errors are audited.
          throw operationErrors.rootPasswordUnconfirmed([id], error.message.replaceAll(password, "******"));
        });
      },
      [Symbol.dispose]: () => open.dispose(),
    };
  } catch (error) {
    throw (error as { errno?: number }).errno === accessDenied
      ? operationErrors.rootHasPassword([])
      : operationErrors.rootLoginFailed([id], error);
  }
}

/** Connects a stream to the script's input and output. Unlike port forwarding, this works with every SSH client and sshd setting. */
function relay(host: Host, script: string): { stream: Duplex; ended: AbortSignal } {
  const [stream, far] = duplexPair();
  const ended = new AbortController();
  const output = async (parts: AsyncIterable<Buffer>) => {
    for await (const part of parts) far.write(part);
  };
  void mustRun(host, script, { streams: { input: far.iterator({ destroyOnReturn: false }), output } })
    .then(() => Promise.reject(new Error("the server closed the connection")))
    .catch((error: unknown) => ended.abort(error))
    .finally(() => far.end());
  return { stream, ended: ended.signal };
}

function relayScript(topology: Topology, server: Instance): string {
  const listening = listenHost({ topology }, server);
  const address = { "0.0.0.0": "127.0.0.1", "::": "::1" }[listening] ?? listening;
  const overTcp = `exec 3<>${quote(`/dev/tcp/${address}/${server.port}`)} || exit; cat <&3 & cat >&3; kill $! 2>/dev/null; true`;
  const socket = address === "127.0.0.1" || address === "::1" ? undefined : socketOf(topology, server);
  if (socket === undefined) return overTcp;
  // Bash cannot open a Unix socket, but Skein's package brings Node. Other builds let root in over the network.
  const program = 'process.stdin.pipe(require("net").connect({ path: process.argv[1] })).pipe(process.stdout)';
  return `cd ${quote(server.deployDir)} || exit
if [ -S ${quote(socket)} ] && [ -x bin/skein/lib/node ]; then exec bin/skein/lib/node -e ${quote(program)} ${quote(socket)}; fi
${overTcp}`;
}
