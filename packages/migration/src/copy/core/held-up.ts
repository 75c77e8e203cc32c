/** Whether a lock in the source keeps a snapshot from ending. */

export interface Session {
  readonly id: number;
  readonly command: string;
  readonly state: string;
}

/**
 * The state of the session that waits, or null. A snapshot that is still being read may well end by itself, and could take hours to repeat.
 *
 * @param lasting the copy's sessions that have been doing the same for too long
 */
export function heldUpBy(lasting: readonly Session[], snapshotIds: readonly number[]): string | null {
  const isIdle = snapshotIds.every((each) => lasting.some(({ id, command }) => id === each && command === "Sleep"));
  return (isIdle ? lasting.find(({ state }) => state.startsWith("Waiting for"))?.state : undefined) ?? null;
}
