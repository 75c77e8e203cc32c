/** Disks that are slow, for simulations. */
import type { World } from "@skein/base";
import type { Engine } from "../../engine/engine.ts";

/** How long writes of the engine and syncs of the log take: virtual ms. */
export class Slowness {
  engineMs = 0;
  logMs = 0;
  /** More for the removal of a whole family. */
  clearAllMs = 0;
  /** For the removal of a family's first part. */
  clearHeadMs = 0;
  sleep: (ms: number) => Promise<void> = () => Promise.resolve();

  readonly engine = (engine: Engine): Engine => {
    const late =
      <Args extends readonly unknown[]>(run: (...args: Args) => Promise<void>) =>
      async (...args: Args) => {
        if (this.engineMs > 0) await this.sleep(this.engineMs);
        await run(...args);
      };
    const clear: Engine["clear"] = async (family, range) => {
      if (range.start.length === 0 && range.end.length === 0 && this.clearAllMs > 0) await this.sleep(this.clearAllMs);
      if (range.start.length === 0 && range.end.length > 0 && this.clearHeadMs > 0) await this.sleep(this.clearHeadMs);
      await engine.clear(family, range);
    };
    return bound(engine, { write: late(engine.write.bind(engine)), clear: late(clear) });
  };
  readonly world = (world: World): World => {
    const open: World["disk"]["open"] = async (path, options) => {
      const file = await world.disk.open(path, options);
      return bound(file, {
        sync: async () => {
          if (this.logMs > 0) await this.sleep(this.logMs);
          await file.sync();
        },
      });
    };
    // Time must pass for code that polls every turn.
    const clock = bound(world.clock, { afterTurn: (run: () => void) => void world.clock.timer(1, run) });
    return { ...world, clock, disk: bound(world.disk, { open }) };
  };
}

/** `target` with some of its members replaced. */
export function bound<T extends object>(target: T, replaced: Partial<T>): T {
  return new Proxy(target, {
    get: (_target, key) => {
      const member = replaced[key as keyof T] ?? target[key as keyof T];
      return typeof member === "function" ? (member.bind(target) as unknown) : member;
    },
  });
}
