import { expect, test } from "vitest";
import { chooseStreamId, type StreamIdFacts, streamIds } from "./stream-id.ts";

const none: StreamIdFacts = {
  own: null,
  configured: 0,
  others: new Set(),
  strangers: new Set(),
  listed: new Set(),
  draw: 0.5,
};
const drawn = streamIds.first + streamIds.count / 2;
const last = streamIds.first + streamIds.count - 1;

test.each<[string, Partial<StreamIdFacts>, number]>([
  ["the first task takes the source's own setting", { configured: 101 }, 101],
  ["I1: the second one draws", { configured: 101, others: new Set([101]) }, drawn],
  ["I2: a replica keeps its id", { configured: 101, strangers: new Set([101, drawn]) }, drawn + 1],
  ["a stream of another cluster keeps its id", { listed: new Set([drawn]) }, drawn + 1],
  ["I3: a task keeps its id while the source still lists its last stream", { own: 7, configured: 101, listed: new Set([7]) }, 7],
  ["I2: but not when a replica has come with it", { own: 7, strangers: new Set([7]) }, drawn],
  ["I1: nor when another task has it", { own: 7, others: new Set([7]) }, drawn],
  ["the search continues at the range's beginning", { draw: 0.999_999_9, strangers: new Set([last]) }, streamIds.first],
])("%s", (_what, facts, expected) => {
  expect(chooseStreamId({ ...none, ...facts })).toBe(expected);
});

test("a range that is full has none", () => {
  const all = new Set(Array.from({ length: streamIds.count }, (_each, index) => streamIds.first + index));
  expect(chooseStreamId({ ...none, others: all })).toBeNull();
});
