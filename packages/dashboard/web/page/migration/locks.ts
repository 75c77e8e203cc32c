import { type Content, tag } from "../dom.ts";
import { badge, card, code, facts, notice, text } from "../widgets.ts";
import type { Lock, Overview, Source } from "./api.ts";

export function locksView({ locks, sources }: Overview): Content {
  if (locks.length === 0) return text("No locks. One appears while tables that are merged into one wait for each other's schema change.");
  return locks.map((lock) => lockCard(lock, sources));
}

function lockCard(lock: Lock, sources: readonly Source[]): Content {
  const { conflict } = lock;
  const sides: Readonly<Record<string, readonly string[]>> =
    conflict === undefined ? { Statement: lock.DDLs } : { "The others": conflict.otherDDLs, [conflict.shard]: conflict.DDLs };
  const blockers = sources.flatMap(({ name, subtasks }) =>
    subtasks
      .filter((each) => each.unresolvedDDLLockID === lock.ID)
      .flatMap(({ detail }) => detail?.blockers.map(({ what, nextStep }) => notice("warn", `${name}: ${what}`, nextStep)) ?? []),
  );
  return card(
    lock.ID,
    conflict === undefined ? badge("warn", lock.mode) : badge("bad", `${lock.mode}, conflict`),
    facts({ Task: lock.task, Arrived: lock.synced.join(", ") || "none", "Waiting for": lock.unsynced.join(", ") || "none" }),
    tag(
      "div",
      { class: "grid" },
      Object.entries(sides).map(
        ([who, ddls]) => ddls.length > 0 && tag("div", { class: "stack" }, tag("h3", {}, who), code(ddls.join(";\n"))),
      ),
    ),
    conflict === undefined ? blockers : notice("bad", conflict.what, conflict.nextStep),
  );
}
