import { TaskGroup, type World } from "@skein/base";

interface Subscriber {
  readonly topic: string;
  readonly refresh: () => Promise<void>;
  isDue: boolean;
  isRunning: boolean;
}

const retryMs = 1000;

/** One server's side of `Cluster.subscribe`. */
export class Subscriptions implements AsyncDisposable {
  readonly #world: World;
  readonly #subscribers = new Set<Subscriber>();
  readonly #tasks = new TaskGroup();

  constructor(world: World) {
    this.#world = world;
  }

  add(topic: string, refresh: () => Promise<void>): Disposable {
    const subscriber = { topic, refresh, isDue: false, isRunning: false };
    this.#subscribers.add(subscriber);
    return { [Symbol.dispose]: () => void this.#subscribers.delete(subscriber) };
  }

  wake(topic: string): void {
    for (const subscriber of this.#subscribers) {
      if (subscriber.topic !== topic) continue;
      subscriber.isDue = true;
      if (!subscriber.isRunning) this.#tasks.spawn((signal) => this.#refresh(subscriber, signal));
    }
  }

  async #refresh(subscriber: Subscriber, signal: AbortSignal): Promise<void> {
    subscriber.isRunning = true;
    while (subscriber.isDue && this.#subscribers.has(subscriber)) {
      subscriber.isDue = false;
      try {
        await subscriber.refresh();
      } catch (error) {
        signal.throwIfAborted();
        this.#world.log.warn("cannot load a change; retrying", { topic: subscriber.topic, error });
        subscriber.isDue = true;
        await this.#world.clock.sleep(retryMs, signal);
      }
    }
    subscriber.isRunning = false;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#subscribers.clear();
    await this.#tasks[Symbol.asyncDispose]();
  }
}
