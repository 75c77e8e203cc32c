/**
 * Decides when an unresponsive worker counts as gone, before its lease expires. A mistake is safe: the target's fence stops the old worker
 * from writing, and it rejoins when it finds its keepalive key deleted. That costs only a restart of its units, so the limits are tuned for
 * a busy machine.
 *
 * Two refused connections in a row are enough. Silence may be just a long pause, and elapsed time alone proves nothing: a master that was
 * itself paused also sees its probe time out. The only worker may be silent until its lease expires: nobody could take its sources, and an
 * overloaded one would be restarted again and again.
 */
export const livenessLimits = {
  probePauseMs: 500,
  probeTimeoutMs: 1700,
  refusedCountMax: 2,
  silentCountMax: 2,
  silentMsMax: 4000,
} as const;

export interface Liveness {
  readonly lastAliveMs: number;
  /** In a row. */
  readonly refusedCount: number;
  readonly silentCount: number;
}

export function aliveAt(nowMs: number): Liveness {
  return { lastAliveMs: nowMs, refusedCount: 0, silentCount: 0 };
}

export function afterProbe(
  state: Liveness,
  result: "alive" | "refused" | "silent",
  nowMs: number,
  isOnlyWorker: boolean,
): Liveness & { readonly isGone: boolean } {
  if (result === "alive") return { ...aliveAt(nowMs), isGone: false };
  const refusedCount = result === "refused" ? state.refusedCount + 1 : 0;
  const silentCount = result === "silent" ? state.silentCount + 1 : state.silentCount;
  const isSilent = !isOnlyWorker && silentCount >= livenessLimits.silentCountMax && nowMs - state.lastAliveMs >= livenessLimits.silentMsMax;
  return { lastAliveMs: state.lastAliveMs, refusedCount, silentCount, isGone: refusedCount >= livenessLimits.refusedCountMax || isSilent };
}
