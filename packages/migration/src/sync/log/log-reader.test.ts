import { queryObjects } from "node:v8";
import { silentLogger } from "@skein/base";
import type { BinlogEvent } from "@skein/mysql";
import { expect, test } from "vitest";
import { LogOrder } from "./core/log-order.ts";
import { LogReader, type LogReaderOptions } from "./log-reader.ts";

test("a backlog that is always at hand is read in turns of 64 KiB", async () => {
  const at = (offset: number) => ({ file: "bin.000001", offset, gtidSet: null });
  const commit = (number: number) => ({ kind: "xid", sizeBytes: 1024, endsTransaction: true, end: at(number * 1024) }) as BinlogEvent;
  const progress = { events: 0, bytes: 0, rows: 0, transactions: 0, blocker: null, notePending: () => {} };
  const eventsAtTurns: number[] = [];
  const nothing = async () => {};
  const reader = new LogReader({
    log: silentLogger,
    clock: {
      afterTurn: (run: () => void) => {
        eventsAtTurns.push(progress.events);
        run();
      },
    },
    async *open() {
      for (let first = 0; first < 1000; first += 100) yield Array.from({ length: 100 }, (_, next) => commit(first + next));
    },
    start: at(0),
    order: new LogOrder("file"),
    applier: { isIdle: true, advance: () => {}, dispatch: nothing, drain: nothing, flush: nothing },
    progress,
  } as unknown as LogReaderOptions);
  await reader.follow(new AbortController().signal);
  expect(eventsAtTurns).toEqual(Array.from({ length: 15 }, (_, turn) => 64 * (turn + 1)));
});

test("events are not kept in memory while a batch is in flight", async () => {
  const start = { file: "bin.000001", offset: 4, gtidSet: null };
  class Commit {
    readonly kind = "xid";
    readonly sizeBytes = 1;
    readonly end = start;
  }
  let keptCount = Number.NaN;
  const nothing = async () => {};
  const reader = new LogReader({
    async *open() {
      for (let count = 0; count < 100; count++) yield [new Commit()];
      keptCount = queryObjects(Commit, { format: "count" });
    },
    clock: { timer: () => ({ cancel: () => {} }) },
    start,
    applier: { isIdle: false, settled: new Promise(() => {}), advance: () => {}, drain: nothing, flush: nothing },
    progress: { notePending: () => {} },
  } as unknown as LogReaderOptions);
  await reader.follow(new AbortController().signal);
  expect(keptCount).toBeLessThan(5);
});

test("a transaction without a GTID stops a task that goes by them", async () => {
  const start = { file: "bin.000001", offset: 4, gtidSet: null };
  const reader = new LogReader({
    async *open() {
      yield [{ kind: "gtid", gtid: null, sizeBytes: 1, startOffset: 4, end: start }];
    },
    start,
    order: new LogOrder("gtid"),
    applier: { isIdle: true },
    progress: {},
  } as unknown as LogReaderOptions);
  await expect(reader.follow(new AbortController().signal)).rejects.toMatchObject({ code: 36201 });
});
