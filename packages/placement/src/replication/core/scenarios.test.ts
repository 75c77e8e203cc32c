/** Walks through the state machine. Each command prints the states that it leads to. */
import { runScenario, type ScenarioStep, scenarioFiles, updateScenarios } from "@skein/sim";
import { expect, test } from "vitest";
import type { StoreMeta } from "../../core/model.ts";
import { storeMeta, storeView } from "../../core/testing/views.ts";
import type { DynamicConfig } from "../../server/config/core/items.ts";
import { defaultReplicationMode, defaultsOf, scheduleForm, takeReplicationMode } from "../../server/config/core/json-form.ts";
import { Contacts } from "./contacts.ts";
import { warnings } from "./explain.ts";
import type { Facts, Placement, VoterRule } from "./facts.ts";
import { measure } from "./measurement.ts";
import { noProgress } from "./progress.ts";
import { drStatus } from "./reports.ts";
import { decodeState, encodeState, majorityState, pausedStores } from "./state.ts";
import { statusText } from "./status-text.ts";
import { nextState } from "./transitions.ts";

const ids = (text = "") => text.split(",").map(Number);
const pairs = (args: readonly string[]) => args.map((arg) => arg.split("=") as [string, string]);

class Walk {
  readonly #stores = new Map<number, StoreMeta>();
  readonly #contacts = new Contacts();
  #lost: readonly number[] = [];
  #mode = takeReplicationMode(defaultReplicationMode, {
    "replication-mode": "dr-auto-sync",
    "dr-auto-sync": { "label-key": "zone", primary: "east", dr: "west" },
  });
  #rules: VoterRule[] = [];
  #placements: Placement[] = [];
  #state = majorityState;
  #confirmedId = -1;
  #nowMs = 0;
  #stalledMs = 0;
  #out: string[] = [];

  /** These describe the cluster, and let no time pass. */
  readonly #setup: Record<string, (args: readonly string[]) => void> = {
    cluster: (args) => {
      for (const [zone, list] of pairs(args)) for (const id of ids(list)) this.#label(id, zone);
    },
    rules: (args) => (this.#rules = args.map((arg) => ({ count: Number.parseInt(arg, 10), stores: ids(arg.split("@")[1]) }))),
    regions: (args) => (this.#placements = args.map((arg, at) => ({ quorums: [ids(arg)], regions: new Set([100 + at]) }))),
    lose: ([list]) => (this.#lost = [...this.#lost, ...ids(list)]),
    warnings: () => this.#out.push(...warnings(this.#facts())),
    why: () => {
      const situation = {
        state: this.#state,
        facts: this.#facts(),
        progress: noProgress,
        regionCount: this.#placements.length,
        lag: measure(this.#state, [], this.#placements.length),
      };
      this.#out.push(statusText(drStatus(situation), true));
    },
  };

  readonly #events: Record<string, (args: readonly string[]) => void> = {
    return: ([list]) => (this.#lost = this.#lost.filter((id) => !ids(list).includes(id))),
    label: ([id, zone = ""]) => this.#label(Number(id), zone),
    delete: ([id]) => this.#stores.set(Number(id), storeMeta(Number(id), { ...this.#stores.get(Number(id)), state: "offline" })),
    follow: ([list]) => this.#follow(ids(list)),
    stall: ([seconds]) => {
      this.#stalledMs = Number(seconds) * 1000;
      this.#follow(this.#live());
    },
    confirm: () => (this.#confirmedId = this.#state.id),
    set: (args) => {
      const { mode, ...items } = Object.fromEntries(pairs(args).map(([key, value]) => [key, /^\d+$/.test(value) ? Number(value) : value]));
      this.#mode = takeReplicationMode(this.#mode, { "replication-mode": mode ?? this.#mode.mode, "dr-auto-sync": items });
    },
    pass: ([seconds]) => {
      for (let left = Number(seconds); left > 0; left--) {
        this.#nowMs += 1000;
        this.#tick();
      }
    },
    // All live stores and all regions confirm every state.
    settle: () => {
      for (let round = 0; round < 10; round++) {
        this.#follow(this.#live());
        this.#confirmedId = this.#state.id;
        this.#tick();
      }
    },
  };

  run({ command, args }: ScenarioStep): string {
    this.#out = [];
    const action = this.#setup[command] ?? this.#events[command];
    if (action === undefined) throw new Error(`no such command: ${command}`);
    action(args);
    if (command in this.#setup) return this.#out.join("\n");
    this.#tick();
    return this.#out.join("\n") || `still ${this.#state.phase}`;
  }

  #label(id: number, value: string): void {
    this.#stores.set(id, storeMeta(id, { labels: [{ key: "Zone", value }] }));
  }

  #live(): number[] {
    return [...this.#stores.keys()].filter((id) => !this.#lost.includes(id));
  }

  #follow(stores: readonly number[]): void {
    for (const id of stores)
      this.#contacts.heard(id, this.#nowMs, { store_id: id, state_id: this.#state.id, stalled_ms: this.#stalledMs, lag: null });
  }

  #facts(): Facts {
    const config = { replicationMode: this.#mode, schedule: defaultsOf(scheduleForm) } as DynamicConfig;
    return {
      nowMs: this.#nowMs,
      config: this.#mode,
      stores: [...this.#stores.values()].map((meta) => this.#contacts.factsOf(storeView(meta, { regionCount: 1 }), config, this.#nowMs)),
      rules: this.#rules,
      placements: this.#placements,
      coverage: "complete",
      isConfirmed: this.#confirmedId === this.#state.id,
    };
  }

  #tick(): void {
    for (const id of this.#live()) this.#contacts.heard(id, this.#nowMs);
    const next = nextState(this.#state, this.#facts());
    if (next === null) return;
    this.#state = decodeState(encodeState({ ...next, id: this.#state.id + 1 }));
    const paused = pausedStores(next, [...this.#stores.keys()]).join();
    this.#out.push(
      `#${this.#state.id} ${next.phase}${paused === "" ? "" : `, paused ${paused}`}${next.isConsistent ? ", consistent" : ""}`,
    );
  }
}

test.each(scenarioFiles(new URL("./scenarios", import.meta.url).pathname))("$name", async ({ text, update }) => {
  let walk = new Walk();
  const { actual } = await runScenario(text, (step) => {
    if (step.command === "cluster") walk = new Walk();
    return walk.run(step);
  });
  if (updateScenarios) update(actual);
  else expect(actual).toBe(text);
});

test("a state saved by a version that did not enforce it counts as majority mode", () => {
  expect(decodeState('{"state":"sync_recover","state_id":7}')).toEqual(majorityState);
});
