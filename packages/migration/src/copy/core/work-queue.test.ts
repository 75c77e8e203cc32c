import { expect, test } from "vitest";
import type { TableState } from "./table-state.ts";
import { WorkQueue } from "./work-queue.ts";

test("offers the tables in progress and the first of each line, however many wait", () => {
  const tables = Array.from({ length: 1000 }, (_, id) => ({ id, state: { kind: "waiting" } as TableState }));
  const put = (id: number, kind: "held" | "waiting" | "parked" | "finished") => Object.assign(tables[id] ?? {}, { state: { kind } });
  const queue = new WorkQueue<(typeof tables)[number]>();
  const offered = () => queue.candidates().map(({ id }) => id);
  queue.addLine(tables.slice(0, 500));
  queue.addLine(tables.slice(500));
  expect(offered()).toEqual([0, 500]);
  for (const id of [0, 1, 500]) put(id, "held");
  expect(offered()).toEqual([0, 1, 500, 2, 501]);
  put(0, "finished");
  put(1, "waiting");
  put(500, "parked");
  expect(offered()).toEqual([1, 2, 501]);
});
