/** Placement rules as a part of the placement driver. */
import type { ScheduleContext } from "../schedule/core/context.ts";
import type { PdComponent } from "../server/component.ts";
import { createRuleManager, type RuleManager } from "./manager.ts";
import { createRulePolicy, plainContext, type RulePolicy } from "./policy.ts";
import { ruleRoutes } from "./routes.ts";

export interface RulesComponent extends PdComponent {
  readonly manager: RuleManager;
  /**
   * The policy that schedulers and checkers consult. It fetches the context on every call. From then on, `region --why` uses that context
   * too, including limits and paused leaders.
   */
  policy(contextOf: () => ScheduleContext): RulePolicy;
}

/** Must come before the schedulers in the component list, since they use it from the start. */
export function createRulesComponent(): RulesComponent {
  const manager = createRuleManager();
  let policy: RulePolicy | null = null;
  return {
    name: "rules",
    manager,
    start: (services, signal) => manager.start(services, signal),
    routes: () =>
      ruleRoutes({
        manager,
        contextOf: (set, services) => policy?.checkerContext() ?? plainContext(set, services),
        operatorText: (regionId) => policy?.operatorText(regionId) ?? null,
      }),
    policy: (contextOf) => {
      policy = createRulePolicy(manager, contextOf);
      return policy;
    },
  };
}
