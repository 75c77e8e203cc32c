import { TaskGroup, type World } from "@skein/base";
import { type Address, formatAddress } from "../config/address.ts";
import type { Credential } from "../link/handshake.ts";
import type { Alarm } from "./alarm.ts";
import { type CssConnection, connectToCss } from "./css-connection.ts";

export type DoorbellCalls = {
  /** Asks the CSS to read the voting file now. */
  ring(request: null): null;
  /** Waits a few seconds for the count of decisions to differ from `heard`, and returns it. */
  listen(request: { readonly heard: number }): number;
};

/**
 * The network says only "read the disk now", in both directions, so a command takes milliseconds instead of two heartbeats.
 * Without it everything still works, which is why its errors are dropped.
 */
export class Doorbell implements AsyncDisposable {
  readonly #world: World;
  readonly #alarm: Alarm;
  readonly #tasks = new TaskGroup();
  readonly #attached = new Set<string>();
  readonly #connections = new Set<CssConnection<DoorbellCalls>>();

  constructor(world: World, alarm: Alarm) {
    this.#world = world;
    this.#alarm = alarm;
  }

  attach(address: Address, credential: Credential): void {
    const key = formatAddress(address);
    if (this.#attached.has(key)) return;
    this.#attached.add(key);
    this.#tasks.spawn(async (signal) => {
      await this.#listen(address, credential, signal).catch(() => {});
      this.#attached.delete(key);
    });
  }

  ring(): void {
    for (const connection of this.#connections) connection.call("ring", null).catch(() => {});
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#tasks[Symbol.asyncDispose]();
  }

  async #listen(address: Address, credential: Credential, signal: AbortSignal): Promise<never> {
    using connection = await connectToCss<DoorbellCalls>(this.#world, address, credential, signal);
    let heard = await connection.call("listen", { heard: -1 });
    this.#connections.add(connection);
    try {
      this.ring();
      this.#alarm.ring();
      for (;;) {
        const decisions = await connection.call("listen", { heard });
        if (decisions !== heard) this.#alarm.ring();
        heard = decisions;
      }
    } finally {
      this.#connections.delete(connection);
      this.#alarm.ring();
    }
  }
}
