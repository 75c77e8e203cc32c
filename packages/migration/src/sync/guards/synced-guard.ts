/** Users switch over once they see `synced`, so what the source changes without logging it is looked at first: sequences and MyISAM tables. */
import { timeLimit, type World } from "@skein/base";
import type { Position } from "@skein/mysql";
import { carrySequences } from "../../compare/carry-sequences.ts";
import { createServers, type Servers } from "../../compare/servers.ts";
import type { SubtaskConfig } from "../../config/subtask-config.ts";
import { isServerFault } from "../../errors.ts";
import type { Router } from "../../filter/core/router.ts";
import type { PlaceName } from "../ddl/core/written-statement.ts";
import { type Looker, lookRegularly } from "../look-regularly.ts";
import { untilCaughtUp } from "./caught-up.ts";
import type { MyisamWrites } from "./myisam-writes.ts";

export interface SyncedGuardOptions extends Pick<Looker, "log"> {
  readonly world: World;
  readonly config: SubtaskConfig;
  readonly router: Router;
  /** The source's sequences whose changes are replicated. */
  readonly sequences: () => readonly PlaceName[];
  /** Null if rows are not to be compared. */
  readonly myisam: MyisamWrites | null;
  readonly hasApplied: (position: Position) => boolean;
}

/** A look is also slow when it waits for replication, which is no reason to rest for long. */
const rhythm = { pauseMsMin: 1000, pauseFactor: 25, pauseMsMax: 10_000 };
/** A status waits no longer for it. */
const confirmMsMax = 1000;

export class SyncedGuard {
  readonly #options: SyncedGuardOptions;
  #running: { readonly servers: Servers; readonly signal: AbortSignal } | null = null;

  constructor(options: SyncedGuardOptions) {
    this.#options = options;
  }

  /** Keeps the target's sequences up with the source's. */
  async watch(signal: AbortSignal): Promise<never> {
    const { world, log, config } = this.#options;
    await using servers = createServers(world, [config.from], config.to, 1);
    this.#running = { servers, signal };
    try {
      return await lookRegularly({ clock: world.clock, log }, rhythm, () => this.#carry(servers, signal), signal);
    } finally {
      this.#running = null;
    }
  }

  /** Before a status says `synced`. */
  async confirm(): Promise<void> {
    if (this.#running === null) return;
    const { servers, signal } = this.#running;
    using limit = timeLimit(this.#options.world.clock, confirmMsMax, [signal]);
    try {
      await this.#carry(servers, limit.signal);
      await this.#options.myisam?.check(servers, limit.signal);
    } catch (error) {
      if (!limit.signal.aborted && !isServerFault(error)) throw error;
    }
  }

  #carry(servers: Servers, signal: AbortSignal): Promise<void> {
    const { router, sequences, hasApplied } = this.#options;
    const pairs = sequences().map(({ schema, name }) => {
      const route = router.route(schema, name);
      return { source: { server: 0, schema, name }, target: { server: 1, schema: route.schema, name: route.table } };
    });
    return carrySequences(servers, pairs, () => untilCaughtUp(servers, hasApplied, signal), signal);
  }
}
