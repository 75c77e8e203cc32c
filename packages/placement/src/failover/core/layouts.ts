/** Placement rules for one centre, and for two centres with their roles exchanged. */
import type { StoreView } from "../../core/model.ts";
import { countText } from "../../replication/core/words.ts";
import { type BundleInput, emptyRule, type RuleInput, ruleName } from "../../rules/core/rule.ts";
import { constraintText, matches } from "../../rules/core/store-labels.ts";
import type { ReplicationConfig } from "../../server/config/core/items.ts";
import type { Layout } from "./record.ts";

const rulesOf = (layout: Layout) => layout.bundles?.flatMap(({ rules }) => rules) ?? [];

/** One rule for all keys. Learner rules for surviving stores that are set aside, such as TiFlash, are kept. */
export function oneCentreRules(layout: Layout, centre: string, stores: readonly StoreView[], config: ReplicationConfig): BundleInput[] {
  const constraints = [{ key: layout.config.labelKey, op: "in", values: [centre] }];
  const voters: RuleInput = {
    ...emptyRule,
    groupId: "pd",
    id: "promoted",
    role: "voter",
    count: Math.min(config.maxReplicas, stores.filter((store) => matches(store, constraints)).length),
    constraints,
    locationLabels: rulesOf(layout).find(({ locationLabels }) => locationLabels.length > 0)?.locationLabels ?? config.locationLabels,
  };
  const setAside = stores.filter((store) => !matches(store, []));
  const kept = rulesOf(layout)
    .filter((rule) => rule.role === "learner" && setAside.some((store) => matches(store, rule.constraints)))
    .map((rule) => ({ ...rule, isOverride: false }));
  const groups = Map.groupBy([voters, ...kept], ({ groupId }) => groupId);
  return [...groups].map(([groupId, rules]) => ({ groupId, groupIndex: 0, isGroupOverride: false, rules }));
}

/** If `primary` is the DR centre now, the two centres exchange their roles and their rules. */
export function withPrimary(layout: Layout, primary: string): Layout {
  const { config } = layout;
  if (config.primary === primary) return layout;
  const opposite = new Map([
    [config.primary, config.dr],
    [config.dr, config.primary],
  ]);
  const swap = (word: string) => opposite.get(word) ?? word;
  const mirror = (bundle: BundleInput): BundleInput => {
    // Ids decide the order of rules, which matters only to overrides.
    const mayRename = !bundle.rules.some(({ isOverride }) => isOverride);
    const rules = bundle.rules.map((rule) => {
      // Stores of another engine may exist in one centre only.
      if (rule.constraints.some(({ key, op }) => key === "engine" && op === "in") && rule.role === "learner") return rule;
      const constraints = rule.constraints.map((each) =>
        each.key.toLowerCase() === config.labelKey.toLowerCase() ? { ...each, values: each.values.map(swap) } : each,
      );
      return { ...rule, id: mayRename ? rule.id.replaceAll(/[a-z0-9]+/gi, swap) : rule.id, constraints };
    });
    return { ...bundle, rules };
  };
  return { config: { ...config, primary, dr: config.primary }, bundles: layout.bundles?.map(mirror) ?? null };
}

/** Rules that need more stores than there are. */
export function shortages(layout: Layout, stores: readonly StoreView[]): string[] {
  const competing = Map.groupBy(rulesOf(layout), (rule) => JSON.stringify([rule.groupId, rule.startKeyHex, rule.constraints]));
  return [...competing.values()].flatMap((rules) => {
    const [first = emptyRule] = rules;
    const needed = rules.reduce((sum, { count, isOverride }) => (isOverride ? count : sum + count), 0);
    const found = stores.filter((store) => matches(store, first.constraints)).length;
    return found >= needed ? [] : `${placeText(first)}: ${countText(needed, "store")} needed, ${found} up`;
  });
}

export function ruleLines(layout: Layout): string[] {
  return rulesOf(layout).map((rule) => `New rule ${ruleName(rule)}: ${countText(rule.count, rule.role)}, ${placeText(rule)}`);
}

const placeText = ({ constraints }: RuleInput) => constraints.map(constraintText).join(", ") || "anywhere";
