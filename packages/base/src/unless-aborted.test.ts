import { expect, test } from "vitest";
import { unlessAborted } from "./index.ts";

test("gives the work's result or failure, or the reason of an abort that comes first", async () => {
  const end = new AbortController();
  expect(await unlessAborted(Promise.resolve(1), end.signal)).toBe(1);
  await expect(unlessAborted(Promise.reject(new Error("broken")), end.signal)).rejects.toThrow("broken");
  const late = Promise.withResolvers<number>();
  const waiting = unlessAborted(late.promise, end.signal);
  end.abort(new Error("the end"));
  await expect(waiting).rejects.toThrow("the end");
  late.reject(new Error("too late, and not unhandled"));
  await expect(unlessAborted(Promise.resolve(1), end.signal)).rejects.toThrow("the end");
});

test("without a signal, the work itself is returned", () => {
  const work = Promise.resolve(1);
  expect(unlessAborted(work, undefined)).toBe(work);
});
