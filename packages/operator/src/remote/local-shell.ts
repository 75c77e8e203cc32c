/** `--ssh none`: the host is this machine. */
import { userInfo } from "node:os";
import type { World } from "@skein/base";
import { hostErrors } from "../errors/host-errors.ts";
import { type Connection, type Login, processOf } from "./connection.ts";

export async function connectLocal(world: World, { host, user }: Login): Promise<Connection> {
  // Only an address of this machine can be bound.
  const listener = await world.network
    .listen({ host, port: 0 }, (connection) => connection.destroy())
    .catch((error: unknown) => {
      throw hostErrors.notLocal([host], error);
    });
  await listener.close();
  const asUser = user === userInfo().username ? [] : ["sudo", "-n", "-H", "-u", user];
  const closed = Promise.withResolvers<void>();
  return {
    closed: closed.promise,
    start: async (command) => processOf(world.processes.spawn("env", [...asUser, "sh", "-c", `cd; ${command}`], { detached: true })),
    close: async () => closed.resolve(),
  };
}
