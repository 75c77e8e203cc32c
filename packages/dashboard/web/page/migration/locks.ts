import { type Content, tag } from "../dom.ts";
import { badge, card, code, facts, notice, text } from "../widgets.ts";
import type { Lock, Overview, Source } from "./api.ts";

export function locksView({ locks, sources }: Overview): Content {
  if (locks.length === 0) return text("No locks. One appears while tables that are merged into one wait for each other's schema change.");
  return locks.map((lock) => lockCard(lock, sources));
}

function lockCard(lock: Lock, sources: readonly Source[]): Content {
  const subtasks = sources.flatMap(({ name, subtasks: all }) =>
    all.filter((each) => each.name === lock.task).map((each) => ({ ...each, source: name })),
  );
  return card(
    lock.ID,
    badge("warn", lock.mode),
    facts({ Task: lock.task, Arrived: lock.synced.join(", ") || "none", "Waiting for": lock.unsynced.join(", ") || "none" }),
    tag("div", { class: "grid" }, code(lock.DDLs.join(";\n"))),
    subtasks.map(({ source, detail }) => detail?.blockers.map(({ what, nextStep }) => notice("warn", `${source}: ${what}`, nextStep))),
  );
}
