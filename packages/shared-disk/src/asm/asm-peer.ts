import { Semaphore, TaskGroup, type World } from "@skein/base";
import { type Address, formatAddress } from "../config/address.ts";
import { stalledMsMax } from "../link/link.ts";
import { type CssConnection, connectForCalls } from "../voting/css-connection.ts";
import { asmErrors } from "./errors.ts";
import { asmCredential, callMsMax, isRepeatable } from "./protocol.ts";

type AnyCalls = Record<string, (request: unknown) => unknown>;

const pingMs = 250;
const openCallsMax = 192;

/** The MAL link to another ASM server. It reconnects by itself. */
export class AsmPeer implements AsyncDisposable {
  readonly #world: World;
  readonly #tasks = new TaskGroup();
  readonly #permits = new Semaphore(openCallsMax);
  readonly #lost: () => ReturnType<typeof asmErrors.connectionLost>;
  #line: { readonly connection: CssConnection<AnyCalls>; openChanges: number } | undefined;
  #heardMs: number;

  constructor(world: World, { host, port }: Address, token: string) {
    this.#world = world;
    this.#heardMs = world.clock.monotonicMs();
    this.#lost = () => asmErrors.connectionLost(formatAddress({ host, port }));
    this.#tasks.spawn(async (signal) => {
      for (;;) {
        // A link that stays down shows in `silenceMs`, and CSS decides who leaves.
        await new Promise<void>((replace) => {
          this.#tasks.spawn(() => this.#stayConnected({ host, port }, token, signal, replace).catch(() => replace()));
        });
        this.#line = undefined;
        await world.clock.sleep(pingMs, signal);
      }
    });
  }

  get silenceMs(): number {
    return this.#world.clock.monotonicMs() - this.#heardMs;
  }

  /** Throws `notReady` if the call was not sent, and `connectionLost` if its outcome is unknown. */
  async call(name: string, request: unknown): Promise<unknown> {
    using _permit = await this.#permits.acquire();
    const line = this.#line;
    if (line === undefined) throw asmErrors.notReady();
    if (isRepeatable(name)) return await line.connection.call(name, request);
    line.openChanges++;
    return await line.connection.call(name, request).finally(() => line.openChanges--);
  }

  [Symbol.asyncDispose](): Promise<void> {
    this.#tasks.abort(this.#lost());
    return this.#tasks[Symbol.asyncDispose]();
  }

  /** Calls `replace` when the connection stalls. It is kept until the changes that cannot be repeated are answered. */
  async #stayConnected(address: Address, token: string, signal: AbortSignal, replace: () => void): Promise<void> {
    const { clock } = this.#world;
    const options = { credential: asmCredential(token), signal, lost: this.#lost, greetMsMax: stalledMsMax, callMsMax };
    using connection = await connectForCalls<AnyCalls>(this.#world, address, options);
    const line = { connection, openChanges: 0 };
    const onStall = () => {
      replace();
      if (line.openChanges === 0) connection[Symbol.dispose]();
    };
    this.#line = line;
    while (this.#line === line || line.openChanges > 0) {
      const timer = clock.timer(stalledMsMax, onStall);
      await connection.call("ping", {}).finally(() => timer.cancel());
      this.#heardMs = clock.monotonicMs();
      await clock.sleep(pingMs, signal);
    }
  }
}
