/** SQL servers that share one memory database in virtual time. Their calls to the engine take time, and they can freeze or die. */
import { createLogger, type World } from "@skein/base";
import { SqlError } from "@skein/expression";
import { Simulation } from "@skein/sim";
import type { Engine } from "../../engine/engine.ts";
import { engineErrors } from "../../engine/errors.ts";
import { createMemoryDatabase } from "../../engine/memory/memory-engine.ts";
import type { Transaction } from "../../engine/storage.ts";
import { openDatabase, type TestDatabase, type TestSession } from "../../testing/open-database.ts";

export const leaseMs = 2000;

export interface SimulatedServer {
  readonly link: Link;
  readonly database: TestDatabase;
  readonly session: TestSession;
}

export interface SimulatedCluster {
  /** The test's own. */
  readonly world: World;
  /** Reaches the data without any delay. */
  readonly engine: Engine;
  readonly logged: readonly string[];
  readonly start: () => Promise<SimulatedServer>;
  readonly until: (holds: () => boolean | Promise<boolean>) => Promise<void>;
}

export function simulate(seed: number, run: (cluster: SimulatedCluster) => Promise<void>): Promise<void> {
  const logged: string[] = [];
  const simulation = new Simulation({ seed });
  const world = simulation.world("test");
  const log = createLogger({
    level: "info",
    format: "text",
    nowMs: () => world.clock.nowMs(),
    sink: { write: (line) => void logged.push(line) },
  });
  const shared = createMemoryDatabase(world);
  let started = 0;
  const start = async () => {
    const name = `server-${++started}`;
    const link = new Link(shared.connect(), world, () => simulation.crash(name));
    const faults = { at: async (point: string) => link.onStep(point) };
    const database = await openDatabase({ world: { ...simulation.world(name), faults, log }, engine: link.engine, leaseMs });
    return { link, database, session: await database.connect() };
  };
  const until = async (holds: () => boolean | Promise<boolean>) => {
    while (!(await holds())) await world.clock.sleep(50);
  };
  return simulation.complete(run({ world, engine: shared.connect(), logged, start, until }));
}

/** The error number of a statement, or 0 if it succeeds. */
export async function errnoOf(statement: Promise<unknown>): Promise<number> {
  try {
    await statement;
    return 0;
  } catch (error) {
    if (error instanceof SqlError && error.errno !== 1105) return error.errno;
    throw error;
  }
}

/** One server's way to the engine. */
class Link {
  readonly engine: Engine;
  /** Called, and awaited, at each fault point of the server. */
  onStep: (point: string) => void | Promise<void> = () => {};
  /** How often a commit that succeeded reports an unknown outcome. */
  lostAnswerChance = 0;
  readonly #world: World;
  readonly #crash: () => void;
  readonly #open = new Set<() => Promise<void>>();
  #thawed: Promise<void> | undefined;

  constructor(engine: Engine, world: World, crash: () => void) {
    this.#world = world;
    this.#crash = crash;
    const { storage, cluster } = engine;
    this.engine = {
      ...engine,
      storage: {
        ...storage,
        begin: (options) => this.#slowed(storage.begin(options)),
        dropSpaces: this.#delayed(storage.dropSpaces.bind(storage)),
      },
      cluster: { ...cluster, now: this.#delayed(() => cluster.now()), notify: this.#delayed(cluster.notify.bind(cluster)) },
    };
  }

  /** Holds back the server's calls until the returned function is called. */
  freeze(): () => void {
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#thawed = promise;
    return resolve;
  }

  /** Its row locks are released, as a store does after a while. */
  async kill(): Promise<void> {
    this.freeze();
    this.#crash();
    for (const rollback of this.#open) await rollback();
  }

  #slowed(transaction: Transaction): Transaction {
    const [commit, rollback] = [transaction.commit.bind(transaction), transaction.rollback.bind(transaction)];
    this.#open.add(rollback);
    transaction.lock = this.#delayed(transaction.lock.bind(transaction));
    transaction.rollback = () => rollback().finally(() => this.#open.delete(rollback));
    transaction.commit = this.#delayed(async (options) => {
      await commit(options);
      if (this.#world.random.chance(this.lostAnswerChance)) throw engineErrors.resultUndetermined();
    });
    return transaction;
  }

  #delayed<Args extends unknown[], Result>(call: (...args: Args) => Promise<Result>): (...args: Args) => Promise<Result> {
    const { clock, random } = this.#world;
    return async (...args) => {
      await clock.sleep(random.between(1, random.chance(0.05) ? 60 : 4));
      await this.#thawed;
      return call(...args);
    };
  }
}
