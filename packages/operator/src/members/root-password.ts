import type { Random, World } from "@skein/base";
import { operationErrors } from "../errors/operation-errors.ts";
import type { Instance } from "../topology/types.ts";

/** No look-alikes, and nothing that a shell, a URL or a YAML file would need quoted. */
const alphabets = ["abcdefghijkmnpqrstuvwxyz", "ABCDEFGHJKLMNPQRSTUVWXYZ", "23456789"];
const accessDenied = 1045;

/** Has every kind of character that password policies ask for. */
export function generatePassword(random: Random): string {
  const characters = alphabets.join("").split("");
  const part = (kind: string) => [kind.split(""), ...Array.from({ length: 5 }, () => characters)].map((from) => random.pick(from)).join("");
  return alphabets.map(part).join("_");
}

export interface RootSession extends Disposable {
  setPassword(password: string): Promise<void>;
}

/** Logs in to a SQL server as the root of a new cluster, which has no password. */
export async function openRootSession(world: World, { id, manageHost, port }: Instance, timeoutMs: number): Promise<RootSession> {
  // Loaded on demand, to keep the start of other commands fast.
  const { default: mysql } = await import("mysql2/promise");
  using opening = new DisposableStack();
  try {
    const stream = opening.adopt(await world.network.connect({ host: manageHost, port, timeoutMs }), (socket) => socket.destroy());
    const connection = await mysql.createConnection({ stream, user: "root", connectTimeout: timeoutMs });
    opening.defer(() => connection.destroy());
    const open = opening.move();
    return {
      setPassword: async (password) => {
        await connection.query({ sql: "ALTER USER 'root'@'%' IDENTIFIED BY ?", timeout: timeoutMs }, [password]).catch((error: Error) => {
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
