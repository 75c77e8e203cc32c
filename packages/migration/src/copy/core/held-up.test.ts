import { expect, test } from "vitest";
import { heldUpBy } from "./held-up.ts";

const state = "Waiting for schema metadata lock";
const idle = (id: number) => ({ id, command: "Sleep", state: "" });
const busy = (id: number) => ({ id, command: "Query", state: "Sending to client" });
const waiting = { id: 9, command: "Query", state };

test("a snapshot is held up if all of it is idle while another session waits for a lock", () => {
  expect(heldUpBy([idle(1), idle(2), waiting], [1, 2])).toBe(state);
});

test.each([
  ["one of its reads is slow", [idle(1), busy(2), waiting]],
  ["one of its connections was used a moment ago", [idle(1), waiting]],
  ["no session waits for a lock", [idle(1), idle(2), busy(9)]],
])("it is not if %s", (_what, sessions) => {
  expect(heldUpBy(sessions, [1, 2])).toBeNull();
});
