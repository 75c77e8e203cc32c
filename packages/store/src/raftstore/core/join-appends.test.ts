import { expect, test } from "vitest";
import type { Envelope } from "./codec.ts";
import { joinAppends } from "./join-appends.ts";

/** Each entry has ten bytes. */
function append(prevIndex: number, count: number, { regionId = 1, peerId = 2, term = 5, commit = prevIndex } = {}): Envelope {
  const entries = Array.from({ length: count }, (_, at) => ({
    kind: "normal" as const,
    term,
    index: prevIndex + 1 + at,
    data: new Uint8Array(10),
  }));
  return {
    regionId,
    from: { id: 1, storeId: 1 },
    to: { id: peerId, storeId: 2 },
    epoch: { confVer: 1, version: 1 },
    content: { kind: "raft", term, sleep: false, body: { kind: "append", prevIndex, prevTerm: term, entries, commit } },
  };
}

test("consecutive appends of a region become one with the last commit index", () => {
  const other = { regionId: 2 };
  expect(joinAppends([append(10, 2), append(7, 1, other), append(12, 1), append(8, 1, other), append(13, 0)], 100)).toEqual([
    append(10, 3, { commit: 13 }),
    append(7, 2, { ...other, commit: 8 }),
  ]);
});

test.each([
  ["a gap", [append(10, 2), append(13, 1)]],
  ["a repeat", [append(10, 2), append(10, 3)]],
  ["another term", [append(10, 2), append(12, 1, { term: 6 })]],
  ["another peer", [append(10, 2), append(12, 1, { peerId: 3 })]],
  ["too many bytes", [append(10, 6), append(16, 5)]],
  ["another message between them", [append(10, 2), { ...append(0, 0), content: { kind: "wake" } } as const, append(12, 1)]],
])("%s keeps appends apart", (_, envelopes) => {
  expect(joinAppends(envelopes, 100)).toEqual(envelopes);
});
