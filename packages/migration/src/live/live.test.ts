import { type BinlogEvent, parseGtidSet } from "@skein/mysql";
import { expect, test } from "vitest";
import { emptyTableFilter } from "../config/subtask-config.ts";
import type { Scope } from "../filter/core/table-selection.ts";
import { BacklogMeter, backlogBytes } from "./core/backlog.ts";
import { isSameScope, splitTables, superseded } from "./core/scopes.ts";
import { isPast, parseUntil } from "./core/until.ts";
import { createGate } from "./gate.ts";

const scope = (...doDbs: string[]): Scope => ({
  name: "task",
  metaSchema: "dm_meta",
  blockAllowList: { ...emptyTableFilter, doDbs },
  routes: [],
  caseSensitive: false,
  sourceId: "s",
});
const at = (offset: number) => ({ file: "bin.000001", offset, gtidSet: null });
const uuid = "3e11fa47-71ca-11e1-9e33-c80aa9429562";

test("a table that any former scope lacked counts as added", () => {
  const { kept, added } = splitTables([scope("a", "b", "d"), scope("a", "c", "d")], scope("a", "b", "c"));
  const [ofKept, ofAdded] = [kept, added].map(({ filter }) => ["a", "b", "c", "d"].filter((schema) => filter.tableAllowed(schema, "t")));
  expect([ofKept, ofAdded]).toEqual([["a"], ["b", "c"]]);
});

test("an update that was saved but never took effect adds nothing", () => {
  expect(superseded([scope("a"), scope("b"), scope("b")], scope("b"))).toEqual([scope("a")]);
  expect(superseded([scope("a")], scope("a"))).toEqual([]);
});

test("a scope is the same in whatever order its lists were read", () => {
  const { doDbs, ...others } = scope("a").blockAllowList;
  const reordered = { ...scope("a"), blockAllowList: { ...others, doDbs } };
  expect([isSameScope(reordered, scope("a")), isSameScope(reordered, scope("b"))]).toEqual([true, false]);
});

test.each(["tomorrow", "2026-01-31", "2026-02-31 00:00:00", `${uuid}:1`, " "])("--until %j is refused for MariaDB", (text) => {
  expect(() => parseUntil(text, { mode: "all", flavor: "mariadb", enableGtid: true })).toThrow("code=38154");
});

test.each([
  ["mariadb", "0-1-9,1-1-50", "0-1-9", false],
  ["mariadb", "0-1-10", "0-1-9", true],
  ["mysql", `${uuid}:1-19`, `${uuid}:19`, false],
  ["mysql", `${uuid}:1-19`, `${uuid}:1-5:7-19`, false],
  ["mysql", `${uuid}:1-20`, `${uuid}:1-19`, true],
] as const)("%s at %s is past %s: %s", (flavor, position, end, expected) => {
  const of = (text: string) => ({ ...at(4), gtidSet: parseGtidSet(text, flavor) });
  for (const isFirst of [true, false]) expect(isPast(of(position), of(end), isFirst)).toBe(expected);
});

test("the end time follows the backlog over all files, and there is none while it grows", () => {
  const files = [1, 2, 3].map((number) => ({ name: `bin.00000${number}`, bytes: 1000 }));
  const meter = new BacklogMeter();
  meter.note(0, backlogBytes(files, "(bin.000002, 500)"));
  expect(meter.outlook).toBe("unknown");
  meter.note(5000, 1000);
  expect(meter.outlook).toBe(10);
  meter.note(9000, 1600);
  expect(meter.outlook).toBe("never");
});

test("a gate waits and ends only between transactions, however events are batched", async () => {
  const kinds = ["gtid", "query", "xid", "gtid", "rows", "xid", "gtid"];
  const events = kinds.map((kind, index) => ({ kind, end: at(index + 1), endsTransaction: kind === "xid" }) as BinlogEvent);
  for (const cut of kinds.keys()) {
    const seen: (number | string)[] = [];
    const gate = createGate({ isHolding: true, pace: async () => void seen.push("wait") }, ({ offset }) => offset >= 5);
    const stream = ReadableStream.from([events.slice(0, cut), events.slice(cut)]);
    for await (const batch of gate(stream, at(0), new AbortController().signal)) seen.push(...batch.map(({ end }) => end.offset));
    expect(seen).toEqual(["wait", 1, 2, 3, "wait", 4, 5, 6]);
  }
});
