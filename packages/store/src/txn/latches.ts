/** Serialises commands that touch the same keys. A command joins all its queues at once, which rules out deadlock. */
import { TransientMap } from "@skein/base";

interface Holder {
  /** Earlier holders of its keys that have not released them. */
  awaited: number;
  readonly successors: Holder[];
  start: (() => void) | null;
}

export class Latches {
  /** The last in each key's queue. */
  readonly #last = new TransientMap<string, Holder>();
  #waiting = 0;

  /** Commands that wait. */
  get waiting(): number {
    return this.#waiting;
  }

  /** The keys that are held or awaited. */
  names(): string[] {
    return Array.from(this.#last, ([name]) => name);
  }

  /** `ready` is null if the keys were free. Once the caller holds them, it must `release`. Duplicates are allowed. */
  acquire(names: readonly string[]): { readonly ready: Promise<void> | null; readonly release: () => void } {
    const holder: Holder = { awaited: 0, successors: [], start: null };
    for (const name of names) {
      const earlier = this.#last.get(name);
      this.#last.set(name, holder);
      if (earlier === undefined || earlier === holder || earlier.successors.at(-1) === holder) continue;
      earlier.successors.push(holder);
      holder.awaited++;
    }
    const release = () => this.#release(holder, names);
    if (holder.awaited === 0) return { ready: null, release };
    this.#waiting++;
    return { ready: new Promise((resolve) => (holder.start = resolve)), release };
  }

  #release(holder: Holder, names: readonly string[]): void {
    for (const name of names) if (holder.successors.length === 0 || this.#last.get(name) === holder) this.#last.delete(name);
    for (const next of holder.successors) {
      if (--next.awaited > 0) continue;
      this.#waiting--;
      next.start?.();
    }
  }
}
