/** Unsafe recovery: choose the lost stores, read the plan, run exactly that plan, follow it, and keep its manifest. */
import { openDialog, planned, type Step } from "../dialog.ts";
import { type Content, tag } from "../dom.ts";
import { badge, button, card, choice, count, facts, field, group, list, notice, problem, table, text } from "../widgets.ts";
import { api, type RecoveryPoint, type Store } from "./api.ts";
import { recoveryPointText } from "./replication.ts";

interface Loss {
  readonly outcome: "lost" | "may lose writes";
  readonly start_key: string;
  readonly end_key: string;
  readonly store_id: number;
  readonly tables: { readonly first: number | null; readonly last: number | null } | null;
}

interface Losses {
  readonly failed_stores: readonly number[];
  readonly dr_recovery_point: RecoveryPoint | null;
  readonly ranges: readonly Loss[];
}

interface Run {
  readonly id: number;
  readonly state: "running" | "finished" | "failed";
  readonly failed_stores: readonly number[];
  readonly started: string;
  readonly error: string | null;
}

const base = "/admin/unsafe/remove-failed-stores";
const tones = { running: "warn", finished: "good", failed: "bad" } as const;

export async function loadRecovery(stores: readonly Store[]): Promise<Content> {
  const runs = await api<Run[]>("GET", `${base}/history`);
  const rows = runs
    .toReversed()
    .map(({ id, state, failed_stores, started, error }) => [
      id,
      started,
      failed_stores.join(", ") || "detected",
      tag("span", {}, badge(tones[state], state), error && ` ${error}`),
      state !== "running" && button(`Manifest ${id}`, () => void openManifest(id)),
    ]);
  return [
    runs.at(-1)?.state === "running" ? await loadProgress() : offer(stores.filter(({ store }) => store.state_name !== "Up")),
    card("History", null, table(["Run", "Started", "Stores", "State", "Losses"], rows, "No recovery has run.")),
  ];
}

function offer(candidates: readonly Store[]): Content {
  return card(
    "Unsafe recovery",
    candidates.length > 0 && button("Plan a recovery", () => openDialog(storesStep(candidates))),
    text("Gives up stores for good, so that regions without a quorum work again. It can lose acknowledged writes."),
    candidates.length === 0 && notice("good", "All stores are up, so there is nothing to recover."),
  );
}

async function loadProgress(): Promise<Content> {
  const [stages, { warnings }] = await Promise.all([
    api<{ info: string }[]>("GET", `${base}/show`),
    api<{ warnings: string[] }>("GET", `${base}/status`),
  ]);
  const plan = text("The recovery stops where it is. Nothing is undone, and regions that it has not repaired stay unavailable.");
  return card(
    "Recovery in progress",
    planned("Abort", "the recovery", plan, () => api("POST", `${base}/abort`, {}), true),
    tag("div", { role: "log" }, list(stages.map(({ info }) => info))),
    warnings.map((warning) => notice("warn", warning)),
  );
}

function storesStep(candidates: readonly Store[]): Step {
  const boxes = candidates.map(({ store }) =>
    choice("checkbox", `Store ${store.id}, ${store.address} (${store.state_name})`, "store", `${store.id}`),
  );
  return {
    title: "Plan a recovery",
    content: [
      group("Stores that will never return", boxes),
      text("Planning changes nothing. It waits up to 25 s for the other stores to report."),
    ],
    action: {
      label: "Show the plan",
      run: async (answers) => ({ ...(await planStep(answers.all("store").map(Number))), back: () => storesStep(candidates) }),
    },
  };
}

async function planStep(stores: readonly number[]): Promise<Step> {
  if (stores.length === 0) throw new Error("Choose at least one store.");
  const plan = await api<Losses & { hash: string; healthy_regions: number; unknown_stores: number[] }>("POST", `${base}/plan`, { stores });
  return {
    title: `Plan ${plan.hash}`,
    content: [
      losses(plan),
      text(`Regions that keep their quorum and lose nothing: ${count(plan.healthy_regions)}.`),
      ...(plan.unknown_stores.length > 0
        ? [
            notice(
              "bad",
              `This assumes that stores ${plan.unknown_stores.join(", ")} are alive, but the placement driver does not know them.`,
            ),
          ]
        : []),
      notice("bad", "This cannot be undone, and the stores can never rejoin. It runs only if the plan is still the same."),
      field("Type “remove” to confirm", "confirmation", { pattern: "remove" }),
    ],
    action: {
      label: "Remove stores and recover",
      isDestructive: true,
      run: () => api("POST", `${base}/plan/${plan.hash}`, { stores }).then(() => null),
    },
  };
}

async function openManifest(id: number): Promise<void> {
  const path = `${base}/history/${id}`;
  const link = tag("a", { href: `../pd/api/v1${path}`, download: `recovery-${id}.json` }, "Download the whole manifest");
  const content = await api<Losses>("GET", path).then(losses, (error: Error) => problem(error.message));
  openDialog({ title: `Manifest of recovery ${id}`, content: [content, text(link)] });
}

function losses({ failed_stores, dr_recovery_point: point, ranges }: Losses): Content {
  const { lost = [], "may lose writes": rewound = [] } = Object.groupBy(ranges, ({ outcome }) => outcome);
  const rows = [...lost, ...rewound].map(({ outcome, start_key, end_key, tables, store_id }) => [
    badge(outcome === "lost" ? "bad" : "warn", outcome),
    `${start_key || "start"} to ${end_key || "end"}`,
    tables === null ? "–" : `${tables.first ?? "first"} to ${tables.last ?? "last"}`,
    `store ${store_id}`,
  ]);
  return [
    facts({
      "Stores given up": failed_stores.join(", ") || "detected",
      "Key ranges lost entirely": count(lost.length),
      "Regions that may lose writes": count(rewound.length),
      "Recovery point": point !== null && recoveryPointText(point),
    }),
    table(["Outcome", "Keys", "Table ids", "Continues on"], rows, "No key range is affected."),
  ];
}
