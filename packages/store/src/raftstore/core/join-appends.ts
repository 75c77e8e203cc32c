/** Appends that waited together travel as one per region, which takes one step of the follower and one answer. */
import type { Entry } from "@skein/raft";
import type { Envelope } from "./codec.ts";

interface Run {
  readonly at: number;
  readonly first: Append;
  readonly entries: Entry[];
  bytes: number;
}

type Append = NonNullable<ReturnType<typeof appendOf>>;

/** All envelopes are for one store. Each region's keep their order, and a joined one carries at most `bytesMax` of entries. */
export function joinAppends(envelopes: readonly Envelope[], bytesMax: number): Envelope[] {
  const joined: Envelope[] = [];
  const runs = new Map<number, Run>();
  for (const envelope of envelopes) {
    const append = appendOf(envelope);
    const run = runs.get(envelope.regionId);
    const bytes = append?.body.entries.reduce((sum, { data }) => sum + data.length, 0) ?? 0;
    if (append !== null && run !== undefined && run.bytes + bytes <= bytesMax && continues(run, append)) {
      const { prevIndex, prevTerm } = run.first.body;
      for (const entry of append.body.entries) run.entries.push(entry);
      run.bytes += bytes;
      const body = { kind: "append", prevIndex, prevTerm, entries: run.entries, commit: append.body.commit } as const;
      joined[run.at] = { ...envelope, content: { kind: "raft", term: append.term, body, sleep: false } };
      continue;
    }
    if (append === null) runs.delete(envelope.regionId);
    else runs.set(envelope.regionId, { at: joined.length, first: append, entries: [...append.body.entries], bytes });
    joined.push(envelope);
  }
  return joined;
}

function appendOf({ to, content }: Envelope) {
  return content.kind === "raft" && content.body.kind === "append" ? { peerId: to.id, term: content.term, body: content.body } : null;
}

/** A leader's log only grows during its term, so entries with consecutive indexes belong together. */
function continues({ first, entries }: Run, next: Append): boolean {
  return next.peerId === first.peerId && next.term === first.term && next.body.prevIndex === first.body.prevIndex + entries.length;
}
