/** The connection for querying the source's definitions and position. The binlog stream uses a separate one. */
import type { World } from "@skein/base";
import { type Connection, openConnection } from "@skein/mysql";
import { refuseOldSource } from "../check/core/tested-versions.ts";
import type { SubtaskConfig } from "../config/subtask-config.ts";
import { endpointOf } from "../endpoint.ts";
import { dmErrors } from "../errors.ts";

export class SourceLink {
  readonly #world: World;
  readonly #config: SubtaskConfig;
  #connection: Connection | null = null;
  #opening: Promise<Connection> | null = null;

  constructor(world: World, config: SubtaskConfig) {
    this.#world = world;
    this.#config = config;
  }

  /** In text mode; opened again when it was lost. */
  async get(signal: AbortSignal): Promise<Connection> {
    if (this.#connection?.isOpen === true) return this.#connection;
    this.#opening ??= openConnection(this.#world, endpointOf(this.#config.from), {
      mode: "text",
      signal,
      session: { time_zone: "+00:00" },
    })
      .then(async (source) => {
        if (this.#config.serverId === 0) await source.ping(signal);
        return source;
      })
      .catch((error: unknown) => {
        signal.throwIfAborted();
        throw dmErrors.databaseDriver([], error).with({ scope: "upstream" });
      })
      .then((source) => {
        try {
          refuseOldSource(source);
        } catch (error) {
          source.destroy();
          throw error;
        }
        this.#connection = source;
        return source;
      })
      .finally(() => {
        this.#opening = null;
      });
    return await this.#opening;
  }

  close(): void {
    this.#connection?.destroy();
  }
}

export async function sourceSeconds(source: Connection, signal: AbortSignal): Promise<number> {
  const { rows } = await source.query("SELECT UNIX_TIMESTAMP(NOW(6))", signal);
  return Number(rows[0]?.[0] ?? 0);
}
