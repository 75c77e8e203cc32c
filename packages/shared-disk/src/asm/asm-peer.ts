import { Semaphore, TaskGroup, type World } from "@skein/base";
import { type Address, formatAddress } from "../config/address.ts";
import { type CssConnection, connectForCalls } from "../voting/css-connection.ts";
import { asmErrors } from "./errors.ts";
import { callMsMax } from "./protocol.ts";

type AnyCalls = Record<string, (request: unknown) => unknown>;

const pingMs = 250;
const openCallsMax = 192;

/** The MAL link to another ASM server. It reconnects by itself. */
export class AsmPeer implements AsyncDisposable {
  readonly #world: World;
  readonly #tasks = new TaskGroup();
  readonly #turns = new Semaphore(openCallsMax);
  readonly #lost: () => ReturnType<typeof asmErrors.connectionLost>;
  #connection: CssConnection<AnyCalls> | undefined;
  #heardMs: number;

  constructor(world: World, { host, port }: Address, token: number) {
    this.#world = world;
    this.#heardMs = world.clock.monotonicMs();
    this.#lost = () => asmErrors.connectionLost(formatAddress({ host, port }));
    this.#tasks.spawn(async (signal) => {
      for (;;) {
        // A link that stays down shows in `silentMs`, and CSS decides who leaves.
        await this.#stayConnected({ host, port }, token, signal).catch(() => {});
        this.#connection = undefined;
        await world.clock.sleep(pingMs, signal);
      }
    });
  }

  get silentMs(): number {
    return this.#world.clock.monotonicMs() - this.#heardMs;
  }

  /** Throws `notReady` if the call was not sent, and `connectionLost` if its outcome is unknown. */
  async call(name: string, request: unknown): Promise<unknown> {
    using _turn = await this.#turns.acquire();
    if (this.#connection === undefined) throw asmErrors.notReady();
    return await this.#connection.call(name, request);
  }

  [Symbol.asyncDispose](): Promise<void> {
    this.#tasks.abort(this.#lost());
    return this.#tasks[Symbol.asyncDispose]();
  }

  async #stayConnected(address: Address, token: number, signal: AbortSignal): Promise<void> {
    using connection = await connectForCalls<AnyCalls>(this.#world, address, { oguid: token, signal, lost: this.#lost, callMsMax });
    this.#connection = connection;
    for (;;) {
      await connection.call("ping", {});
      this.#heardMs = this.#world.clock.monotonicMs();
      await this.#world.clock.sleep(pingMs, signal);
    }
  }
}
