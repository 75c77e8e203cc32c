/** Three sources run the same generated statements in every order, and are killed between any two steps (SPEC.md). */
import { type Random, seededRandom } from "@skein/base";
import { createSchemaTracker, parseStatement, type TableDefinition } from "@skein/mysql";
import { seeds } from "@skein/sim";
import { describe, expect, test } from "vitest";
import { addsDropsAndAdds, firstColumns, type PlannedChange, randomChanges, startColumns } from "../testing/random-changes.ts";
import { ask, enrol, finish } from "./ask.ts";
import { describeChange } from "./change.ts";
import { type AlterRequest, emptyGroup, type Group, type Rules } from "./group.ts";
import { groupFromText, groupToText } from "./group-text.ts";
import { isOpen, lockOf } from "./locks.ts";
import { structureOf } from "./structure.ts";

const sources = ["a", "b", "c"];
const shardOf = (source: string) => ({ source, schema: "shop", table: "t" });

function requestsOf(plan: readonly PlannedChange[]): AlterRequest[] {
  const tracker = createSchemaTracker({ flavor: "mariadb" });
  const structure = () => structureOf(tracker.table("shop", "t") as TableDefinition);
  tracker.apply(parseStatement(`CREATE TABLE shop.t (${firstColumns})`, { flavor: "mariadb" }));
  return plan.map(({ clause }) => {
    const statement = parseStatement(`ALTER TABLE shop.t ${clause}`, { flavor: "mariadb" });
    const before = structure();
    tracker.apply(statement);
    const after = structure();
    return { kind: "alter", before, after, changes: [describeChange(clause, statement, before, after)] };
  });
}

/** Every order in which the sources can log `left` more statements each. */
function* orders(left: readonly number[]): Generator<number[]> {
  if (left.every((count) => count === 0)) yield [];
  for (const [at, count] of left.entries()) if (count > 0) for (const rest of orders(left.with(at, count - 1))) yield [at, ...rest];
}

/** Returns the statements that ran in the target. */
function play(plan: readonly PlannedChange[], requests: readonly AlterRequest[], order: readonly number[], rules: Rules, random: Random) {
  const { before } = requests[0] as AlterRequest;
  let group: Group = sources.reduce((sum, source) => enrol(sum, shardOf(source), before, false), emptyGroup({ schema: "all", table: "t" }));
  const logged = [0, 0, 0];
  const checkpoints = [0, 0, 0];
  const isBusy = [false, false, false];
  const target = new Map(startColumns);
  const ran: number[] = [];
  /** The record of a step in the target, by which a repeated run sees that it is done. */
  const steps = [-1, -1, -1];
  const columnsAfter = (count: number) => plan[count - 1]?.columns ?? startColumns;

  const work = (at: number): void => {
    const number = checkpoints[at] as number;
    if (number === logged[at]) return;
    const shard = shardOf(sources[at] as string);
    const place = { statement: `#${number}`, part: 0, position: "", location: "" };
    const answer = ask(group, { shard, place, request: requests[number] as AlterRequest, isSkipped: false }, rules);
    group = random.chance(0.05) ? groupFromText(groupToText(answer.group)) : answer.group;
    isBusy[at] = true;
    if (answer.verdict.kind === "refuse") throw answer.verdict.error;
    if (answer.verdict.kind === "wait" || random.chance(0.2)) return;
    if (answer.verdict.kind === "run") {
      if (steps[at] !== number) {
        ran.push(number);
        for (const name of columnsAfter(number).keys()) if (!columnsAfter(number + 1).has(name)) target.delete(name);
        for (const [name, column] of columnsAfter(number + 1)) if (columnsAfter(number).get(name) !== column) target.set(name, column);
      }
      steps[at] = number;
      if (random.chance(0.2)) return;
      group = finish(group, shard);
      if (random.chance(0.2)) return;
    }
    checkpoints[at] = number + 1;
    isBusy[at] = false;
  };
  const step = (at: number): void => {
    work(at);
    // A shard that is not at a statement may send rows at any time.
    for (const [each, count] of checkpoints.entries()) {
      const misplaced = isBusy[each] ? undefined : [...columnsAfter(count)].find(([name, column]) => target.get(name) !== column);
      if (misplaced !== undefined) throw new Error(`rows of ${sources[each]} would miss column ${misplaced[0]}; order ${order.join("")}`);
    }
  };

  for (const at of order) {
    logged[at] = (logged[at] as number) + 1;
    step(at);
    step(random.below(3));
  }
  for (let round = 0; round < 600 && checkpoints.some((count) => count < plan.length); round++) step(round % 3);
  return { ran, checkpoints, target, lock: isOpen(group) ? lockOf(group, rules) : null };
}

function check(seed: number, mode: Rules["mode"], count: number, ordersOf: (random: Random) => Iterable<number[]>): void {
  const random = seededRandom(seed);
  const plan = randomChanges(random, count);
  const requests = requestsOf(plan);
  for (const order of ordersOf(random)) {
    const { ran, ...end } = play(plan, requests, order, { task: "m", mode, isStrict: false, absent: [] }, random);
    const story = `${plan.map(({ clause }) => clause).join("; ")}; order ${order.join("")}`;
    if (mode === "optimistic" && addsDropsAndAdds(plan) && end.lock?.conflict) continue;
    expect(end, story).toEqual({ checkpoints: [count, count, count], target: plan.at(-1)?.columns, lock: null });
    if (mode === "pessimistic") expect(ran, story).toEqual([...plan.keys()]);
    // A column or an index that comes and goes before another shard has it does so again for that shard.
    else if (!plan.some(({ clause }) => clause.startsWith("DROP")))
      expect(
        ran.toSorted((a, b) => a - b),
        story,
      ).toEqual([...plan.keys()]);
  }
}

describe.each(["pessimistic", "optimistic"] as const)("%s", (mode) => {
  test.each(seeds({ fixed: 15, fresh: 5 }))("all 90 orders of two statements, seed %i", (seed) => {
    check(seed, mode, 2, () => orders([2, 2, 2]));
  });
  test.each(seeds({ fixed: 1, fresh: 0.4 }))("all 1680 orders of three statements, seed %i", (seed) => {
    check(seed, mode, 3, () => orders([3, 3, 3]));
  });
  test.each(seeds({ fixed: 40, fresh: 20 }))("random orders of ten statements, seed %i", (seed) => {
    const shuffled = (random: Random) =>
      Array.from({ length: 30 }, (_, at) => ({ at: at % 3, key: random.float() + (at % 3) * (seed % 3) * 0.3 }));
    check(seed, mode, 10, (random) =>
      Array.from({ length: 10 }, () =>
        shuffled(random)
          .sort((a, b) => a.key - b.key)
          .map(({ at }) => at),
      ),
    );
  });
});
