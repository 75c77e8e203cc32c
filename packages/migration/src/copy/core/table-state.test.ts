import { expect, test } from "vitest";
import { wholeTable } from "./chunk-plan.ts";
import { nextState, nextWork, type TableEvent, type TableState } from "./table-state.ts";

const after = (...events: (TableEvent | TableEvent["kind"])[]): TableState =>
  events.reduce<TableState>((state, event) => nextState(state, (typeof event === "string" ? { kind: event } : event) as TableEvent), {
    kind: "waiting",
  });
const inChunks = { kind: "readInChunks", left: [wholeTable] } as const;
const anyTurn = () => 0;
const allCut = { kind: "cutDone", left: [] } as const;

test("a table ends when its last chunk is in the target, not when it is cut", () => {
  const cut = after("take", inChunks, "cut", allCut);
  expect(cut).toEqual({ kind: "chunks", left: [], isCutting: false, running: 1 });
  expect(() => nextState(cut, { kind: "end" })).toThrow("a table that is chunks has no end");
  expect(after("take", inChunks, "cut", allCut, "chunkDone", "end", "finish")).toEqual({ kind: "finished" });
});

test("an altered table waits for its active chunks, then restarts", () => {
  const twoUnderWay = ["take", inChunks, "cut", { kind: "cutDone", left: [wholeTable] }, "cut"] as const;
  const broken = after(...twoUnderWay, "break");
  expect(broken).toEqual({ kind: "broken", running: 1 });
  expect(() => nextState(broken, { kind: "end" })).toThrow("has no end");
  // The one that was cutting meanwhile continues with its chunk.
  expect(after(...twoUnderWay, "break", allCut, "chunkDone", "end", "again")).toEqual({ kind: "waiting" });
});

test("a worker prefers the table with the fewest active chunks; a builder only finishes tables", () => {
  const busy = { name: "busy", state: { kind: "chunks", left: [wholeTable], isCutting: false, running: 2 } as TableState };
  const calm = { name: "calm", state: { kind: "chunks", left: [wholeTable], isCutting: false, running: 1 } as TableState };
  const isCut = { name: "is cut", state: { kind: "chunks", left: [wholeTable], isCutting: true, running: 1 } as TableState };
  const copied = { name: "copied", state: { kind: "chunks", left: [], isCutting: false, running: 0 } as TableState };
  const fresh = { name: "fresh", state: { kind: "waiting" } as TableState };
  const held = { name: "held", state: { kind: "held" } as TableState };
  const done = { name: "done", state: { kind: "finished" } as TableState };
  expect(nextWork([busy, isCut, calm, copied], "rows first", anyTurn)).toEqual({ kind: "chunk", table: calm });
  expect(nextWork([busy, fresh], "rows first", anyTurn)).toEqual({ kind: "begin", table: fresh });
  expect(nextWork([busy, fresh, copied], "indexes", anyTurn)).toEqual({ kind: "end", table: copied });
  expect(nextWork([held, copied], "rows first", anyTurn)).toEqual({ kind: "end", table: copied });
  expect(nextWork([held, isCut, done], "rows first", anyTurn)).toEqual({ kind: "wait" });
  expect(nextWork([busy, fresh], "indexes", anyTurn)).toEqual({ kind: "wait" });
  expect(nextWork([done], "indexes", anyTurn)).toEqual({ kind: "done" });
});

test("tables that are read in a snapshot come first, and not while none of its connections is free", () => {
  const free = { turn: 1, state: { kind: "waiting" } as TableState };
  const urgent = { turn: 0 as number | null, state: { kind: "chunks", left: [wholeTable], isCutting: false, running: 3 } as TableState };
  const blocked = { turn: null, state: { kind: "waiting" } as TableState };
  const parked = { turn: 0, state: { kind: "parked" } as TableState };
  const turnOf = ({ turn }: { readonly turn: number | null }) => turn;
  expect(nextWork([free, parked, urgent, blocked], "rows first", turnOf)).toEqual({ kind: "chunk", table: urgent });
  expect(nextWork([{ ...urgent, turn: null }, blocked], "rows first", turnOf)).toEqual({ kind: "wait" });
  expect(nextWork([blocked, parked], "rows first", turnOf)).toEqual({ kind: "done" });
  expect(nextWork([parked], "rows first", turnOf)).toEqual({ kind: "done" });
});

test("a table in a snapshot that is lost is parked when its last chunk has ended", () => {
  const whole = after("take", "readWhole");
  expect(() => nextState(whole, { kind: "park" })).toThrow("has no park");
  expect(after("take", "readWhole", "break", "end", "park", "release")).toEqual({ kind: "waiting" });
  expect(after("take", "readWhole", "chunkDone", "end", "finish", "park")).toEqual({ kind: "parked" });
});
