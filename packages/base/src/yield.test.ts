import { expect, test } from "vitest";
import { nodeClock } from "./world/node-world.ts";
import { yieldInOrder, yieldToEventLoop } from "./yield.ts";

/** The slices of three busy tasks, grouped by turn of the event loop. */
async function slicesByTurn(pause: typeof yieldToEventLoop): Promise<string[]> {
  const turns = [""];
  let isDone = false;
  const count = () => {
    turns.push("");
    if (!isDone) nodeClock.afterTurn(count);
  };
  nodeClock.afterTurn(count);
  const work = async (name: string) => {
    for (let slice = 0; slice < 2; slice++) {
      await pause(nodeClock);
      turns[turns.length - 1] += name;
    }
  };
  await Promise.all(["a", "b", "c"].map(work));
  isDone = true;
  return turns.filter((slices) => slices !== "");
}

test("tasks that wait for the next turn all continue in it", async () => {
  expect(await slicesByTurn(yieldToEventLoop)).toEqual(["abc", "abc"]);
});

test("tasks that wait for a turn of their own continue one by one, in order", async () => {
  expect(await slicesByTurn(yieldInOrder)).toEqual(["a", "b", "c", "a", "b", "c"]);
});
