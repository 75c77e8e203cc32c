/** `ResolveLock`: commits or rolls back the locks of transactions whose outcome the caller knows. */

import type { kvrpcpb } from "@skein/kvproto";
import type { RegionContext } from "../region-kv.ts";
import type { KeyState } from "./core/key-state.ts";
import { maxTs } from "./core/keys.ts";
import { commitKey, rollBackKey, rollbackError } from "./core/settle.ts";
import { type Answer, type KeyCommands, keysOf, nothing } from "./key-commands.ts";
import { after, loadVersionsOf } from "./reader.ts";

type Resolved = Answer<kvrpcpb.ResolveLockResponse>;

interface Outcome {
  readonly startTs: bigint;
  /** 0 if it was rolled back. */
  readonly commitTs: bigint;
}

/** Undefined for a key that is left alone. */
type OutcomeOf = (state: KeyState) => Outcome | undefined;

/** Settles the keys of the request, or the locks that its transactions list, or else all of their locks in the region. */
export async function resolveLocks(commands: KeyCommands, request: kvrpcpb.ResolveLockRequest, context: RegionContext): Promise<Resolved> {
  const infos =
    request.txn_infos.length > 0 ? request.txn_infos : [{ txn: request.start_version, status: request.commit_version, keys: [] }];
  const outcomes = new Map(infos.map(({ txn, status }) => [txn, { startTs: txn, commitTs: status }]));
  if (request.keys.length > 0) {
    const outcome = outcomes.get(request.start_version) ?? { startTs: request.start_version, commitTs: 0n };
    return settle(commands, context, request.keys, () => outcome);
  }
  // A lock that is gone has been resolved meanwhile.
  const ofLock: OutcomeOf = ({ lock }) => (lock === null ? undefined : outcomes.get(lock.startTs));
  if (infos.every(({ keys }) => keys.length > 0)) {
    const listed: Uint8Array[] = [];
    for (const { keys } of infos) for (const key of keys) listed.push(key);
    return settle(commands, context, listed, ofLock);
  }
  for (let from: Uint8Array | null = null; ;) {
    const found = await commands.locksIn(context, from, (lock) => outcomes.has(lock.startTs));
    const last = found.at(-1);
    if (last === undefined) return {};
    const keys = found.map(({ userKey }) => userKey);
    const answer = await settle(commands, context, keys, ofLock);
    if (answer.error !== undefined) return answer;
    from = after(last.key);
  }
}

function settle(commands: KeyCommands, context: RegionContext, keys: readonly Uint8Array[], outcomeOf: OutcomeOf): Promise<Resolved> {
  return commands.run(context, keysOf(keys), async (acting, listed): Promise<Resolved> => {
    const states = [...new Set(listed)];
    const outcomes = states.map(outcomeOf);
    const unsure: KeyState[] = [];
    let oldest = maxTs;
    for (const [index, state] of states.entries()) {
      const outcome = outcomes[index];
      if (outcome === undefined || (outcome.commitTs !== 0n && state.lock?.startTs === outcome.startTs)) continue;
      unsure.push(state);
      if (outcome.startTs < oldest) oldest = outcome.startTs;
    }
    if (unsure.length > 0) await loadVersionsOf(acting.reader, unsure, oldest);
    for (const [index, state] of states.entries()) {
      const outcome = outcomes[index];
      if (outcome === undefined) continue;
      const { startTs, commitTs } = outcome;
      if (commitTs !== 0n) {
        const error = commitKey(state, startTs, commitTs, acting.changes);
        if (error !== null) return nothing(acting, { error });
      } else {
        const result = rollBackKey(state, startTs, { currentTs: 0n, protect: false }, acting.changes);
        if (result !== null) return nothing(acting, { error: rollbackError(result, startTs, state) });
      }
    }
    return {};
  });
}
