/**
 * Copies data to new and returning disks while clients write. A client asks for the layout after each write. If it asks before a step
 * begins, the step copies what it wrote. If it asks later, it learns of the new copy and writes again.
 */
import type { FailedDisk } from "../voting/core/heartbeat.ts";
import type { Control } from "./control.ts";
import { type Catalog, type Layout, locationOf, megabyte } from "./core/catalog.ts";
import { groupNameOf } from "./core/paths.ts";
import { applyRepair, canLose, failDisks, nextRepair, type Repair } from "./core/placement.ts";
import { isOpen, layoutOf } from "./file-calls.ts";
import type { LayoutRequest } from "./protocol.ts";

const stepMbMax = 16;

export class Rebuilder {
  readonly #control: Control;
  /** By group: the keys of the disks that were missing when it was last tended. */
  readonly #missing = new Map<string, string[]>();
  #step: { readonly repair: Repair; readonly ended: Promise<void> } | undefined;

  constructor(control: Control) {
    this.#control = control;
  }

  get failedDisks(): FailedDisk[] {
    return [...this.#missing].flatMap(([group, missing]) =>
      (this.#control.store.mounted(group)?.disks ?? [])
        .filter(({ key, isFailed }) => isFailed || missing.includes(key))
        .map(({ name, isLeaving }) => ({ group, name, isLeaving })),
    );
  }

  forgetAllBut(groups: readonly string[]): void {
    for (const group of this.#missing.keys()) if (!groups.includes(group)) this.#missing.delete(group);
  }

  async layout(request: LayoutRequest): Promise<Layout | null> {
    const { store } = this.#control;
    const group = groupNameOf(request.path);
    for (;;) {
      const catalog = store.mounted(group);
      if (this.#step && overlaps(this.#step.repair, request)) await this.#step.ended;
      else if (catalog === undefined) await store.get(group);
      else return catalog.generation === request.knownGeneration ? null : layoutOf(catalog, request.path);
    }
  }

  /** Notices disks that have vanished, and does all repairs that are due. */
  async tend(group: string, signal: AbortSignal): Promise<void> {
    const { store, disks, world } = this.#control;
    const members = (await store.get(group)).disks;
    const present = (await disks.scan()).map(({ key }) => key);
    const missing = members.filter(({ key, isFailed }) => !isFailed && !present.includes(key)).map(({ key }) => key);
    this.#missing.set(group, missing);
    if (missing.length > 0 && canLose(await store.get(group), missing)) {
      world.log.error("ASM disks have vanished", { group, disks: missing.join() });
      await store.change(group, (draft) => failDisks(draft, missing));
    }
    while (nextRepair(await store.get(group), stepMbMax)) {
      signal.throwIfAborted();
      await this.#repairOnce(group);
    }
    if (members.some(({ isLeaving }) => isLeaving)) await this.#release(group);
  }

  async #repairOnce(group: string): Promise<void> {
    const ended = Promise.withResolvers<void>();
    try {
      await this.#control.store.change(group, async (draft) => {
        const repair = nextRepair(draft, stepMbMax);
        if (repair === undefined) return;
        this.#step = { repair, ended: ended.promise };
        await this.#copy(draft, repair);
        applyRepair(draft, repair);
      });
    } finally {
      this.#step = undefined;
      ended.resolve();
    }
  }

  async #copy(catalog: Catalog, { source, target, sizeMb }: Repair): Promise<void> {
    const { disks } = this.#control;
    for (let done = 0; done < sizeMb * megabyte; done += megabyte)
      await disks.write(locationOf(catalog, target, done), await disks.read(locationOf(catalog, source, done), megabyte));
    await disks.sync(locationOf(catalog, target).key);
  }

  async #release(group: string): Promise<void> {
    const { store, disks } = this.#control;
    using _lock = await store.lock();
    const catalog = await store.mount(group);
    if (nextRepair(catalog, stepMbMax)) return;
    const left = catalog.disks.filter(({ isLeaving }) => isLeaving).map(({ key }) => key);
    await store.commit({ ...catalog, disks: catalog.disks.filter(({ isLeaving }) => !isLeaving) });
    if (await isOpen(this.#control, `+${group}`)) return;
    for (const disk of await disks.scan()) if (left.includes(disk.key)) await store.assign(disk, "");
  }
}

function overlaps({ path, fromMb, sizeMb }: Repair, range: LayoutRequest): boolean {
  return path === range.path && range.offset < (fromMb + sizeMb) * megabyte && fromMb * megabyte < range.offset + range.length;
}
