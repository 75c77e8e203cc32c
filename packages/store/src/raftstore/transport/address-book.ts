/**
 * The addresses of other stores. The placement driver's last answer is kept in the store's own data, so that stores
 * that lost their connections find each other while it is down.
 *
 *   not known ──▶ asked, once
 *   known ──▶ asked, for a moment ─┬─ an answer: kept
 *                                  └─ none: the last one is used, and it is asked until it answers; moves are reported
 */
import type { World } from "@skein/base";
import type { Engine, EngineWrite } from "../../engine/engine.ts";
import { addressKey } from "../core/codec.ts";

export interface AddressBookOptions {
  readonly engine: Engine;
  /** Asks the placement driver. Null if the store is unknown or removed; rejects if there is no response. */
  readonly ask: (storeId: number) => Promise<string | null>;
  /** The store has left its old address, which another may have taken. */
  readonly moved: (storeId: number) => void;
}

/** Null if there was none. */
type Answer = { readonly address: string | null } | null;

/** How long to wait for the placement driver before using the last known address. */
const timeoutMs = 1_000;
const againMs = 2_000;

export class AddressBook implements Disposable {
  readonly #world: Pick<World, "clock" | "log">;
  readonly #options: AddressBookOptions;
  readonly #closing = new AbortController();
  /** Stores whose last known address is used until there is an answer. */
  readonly #unconfirmed = new Set<number>();

  constructor(world: Pick<World, "clock" | "log">, options: AddressBookOptions) {
    this.#world = world;
    this.#options = options;
  }

  /** Null for an unknown store. Rejects if the placement driver is unreachable and no address is cached. */
  async resolve(storeId: number): Promise<string | null> {
    const known = this.#known(storeId);
    if (known === null) return this.#learn(storeId, await this.#options.ask(storeId));
    if (this.#unconfirmed.has(storeId)) return known;
    const answer = this.#answer(storeId);
    const inTime = await Promise.race([answer, this.#world.clock.sleep(timeoutMs).then(() => null)]);
    if (inTime !== null) return this.#learn(storeId, inTime.address);
    if (!this.#unconfirmed.has(storeId)) void this.#confirm(storeId, known, answer);
    return known;
  }

  #answer(storeId: number): Promise<Answer> {
    return this.#options.ask(storeId).then(
      (address) => ({ address }),
      () => null,
    );
  }

  /** Asks until it is answered, or the store closes. */
  async #confirm(storeId: number, used: string, first: Promise<Answer>): Promise<void> {
    const { clock, log } = this.#world;
    const { signal } = this.#closing;
    this.#unconfirmed.add(storeId);
    log.info("the placement driver is not responding; using a store's last known address", { store: storeId, address: used });
    for (let answer = await first; !signal.aborted; answer = await this.#answer(storeId)) {
      if (answer === null) {
        await clock.sleep(againMs);
        continue;
      }
      await this.#learn(storeId, answer.address);
      this.#unconfirmed.delete(storeId);
      if (answer.address !== used) this.#options.moved(storeId);
      return;
    }
  }

  #known(storeId: number): string | null {
    const bytes = this.#options.engine.get("local", addressKey(storeId));
    return bytes === null ? null : new TextDecoder().decode(bytes);
  }

  async #learn(storeId: number, address: string | null): Promise<string | null> {
    if (address === this.#known(storeId)) return address;
    const key = addressKey(storeId);
    const write: EngineWrite =
      address === null
        ? { kind: "delete", family: "local", key }
        : { kind: "put", family: "local", key, value: new TextEncoder().encode(address) };
    try {
      await this.#options.engine.write([write], { sync: true });
    } catch (error) {
      this.#world.log.warn("cannot save a store's address", { store: storeId, error }); // it is as good without
    }
    return address;
  }

  [Symbol.dispose](): void {
    this.#closing.abort();
  }
}
