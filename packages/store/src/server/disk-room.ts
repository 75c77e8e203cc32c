/** Whether there is room on the disk of a store. */
import type { World } from "@skein/base";

export interface RoomOptions {
  readonly path: string;
  /** Space kept free for unavoidable writes (`storage.reserve-space`), capped at a twentieth of the disk. 0 reserves nothing. */
  readonly reserveBytes: number;
  /** Space that is free only because the store released it. It must be reserved again before writes resume. */
  readonly owedBytes?: () => Promise<number>;
  /** Called on each poll that finds or follows a shortage, and on every tenth otherwise. */
  readonly onLook?: (hasRoom: boolean, reservedBytes: number) => Promise<void>;
  /** Called when it changes. */
  readonly onChange: (hasRoom: boolean, availableBytes: number) => void;
}

const lookMs = 1_000;
const calmLooks = 10;
/** Requires more than the reserve, so that the state does not flap. */
const againFactor = 1.2;

/** Polls until the signal aborts. */
export async function watchRoom({ clock, disk, log }: Pick<World, "clock" | "disk" | "log">, options: RoomOptions, signal: AbortSignal) {
  const { path, reserveBytes, owedBytes, onChange } = options;
  if (reserveBytes === 0) return;
  let hasRoom = true;
  let isFirst = true;
  for (let look = 0; ; look++) {
    try {
      const { totalBytes, availableBytes } = await disk.freeSpace(path);
      const reserved = Math.min(reserveBytes, totalBytes / 20);
      const owed: number = owedBytes === undefined || (hasRoom && !isFirst) ? 0 : await owedBytes();
      isFirst = false;
      const hasNow: boolean = availableBytes - owed >= (hasRoom ? reserved : reserved * againFactor);
      const isCalm = hasRoom && hasNow && look % calmLooks !== 0;
      if (hasNow !== hasRoom) {
        hasRoom = hasNow;
        onChange(hasRoom, availableBytes);
      }
      if (!isCalm) await options.onLook?.(hasRoom, reserved * againFactor);
    } catch (error) {
      log.warn("cannot determine the free disk space", { error });
    }
    await clock.sleep(lookMs, signal);
  }
}
