/** Every command that changes hosts: its real plan, the state that it starts from, and the state that it must reach. */
import { cleanStage } from "../plan/clean.ts";
import { keepOriginalsStage } from "../plan/import.ts";
import { planDeploy, planInstall, planJoin } from "../plan/install.ts";
import { planKeyRotation } from "../plan/key-rotation.ts";
import type { Plan } from "../plan/plan.ts";
import { planMonitorRestart } from "../plan/refresh.ts";
import { planDestroy, planPrune, planScaleIn } from "../plan/removal.ts";
import { isMonitor, isStore } from "../plan/roles.ts";
import { planRollout } from "../plan/rolling.ts";
import { planBoot, planRestart, planStart, planStop } from "../plan/services.ts";
import { noInputs } from "../render/render.ts";
import { instancesOf } from "../topology/instances.ts";
import type { Instance, Meta } from "../topology/types.ts";
import { absent, type ServerState } from "./model-cluster.ts";
import { installationOf, metaOf, on, rendererOf, upgradeOf } from "./sample-plans.ts";

/** How an instance differs from one that serves. */
export type Difference = (instance: Instance) => Partial<ServerState>;

export interface Scenario {
  readonly name: string;
  readonly meta: Meta;
  readonly plan: Plan;
  readonly journal?: "whole" | "end";
  readonly before?: Difference;
  readonly after?: Difference;
  readonly interruptsService?: boolean;
}

type Commands = Record<string, Omit<Scenario, "name" | "meta">>;

const at = (...names: string[]) => on(...names).map((server) => ({ ...server, ignore_exporter: true }));
const dm = metaOf({ master_servers: at("a", "b", "c"), worker_servers: at("a", "c"), monitoring_servers: at("a") });
/** Three stores remain without `c` and `d`: the placement driver keeps one for each replica. */
const store = metaOf({ pd_servers: at("a", "b", "c"), tikv_servers: at("a", "b", "c", "d", "e"), monitoring_servers: at("a") });

const stopped = { isRunning: false };
const renewed = { programs: "new", config: "new" };
const installed = { ...absent, ...renewed, unit: "enabled" };
const isScaled = ({ host }: Instance) => /^[cd]/.test(host);
const relisted: Difference = (one) => (isMonitor(one) ? { config: "new" } : {});
const removalOf = (meta: Meta) => ({ name: "sample", meta, publicKey: "first-key", others: [], isForced: false });

function serviceCommands({ topology }: Meta): Commands {
  const all = instancesOf(topology);
  return {
    start: { plan: planStart(topology, all), before: () => stopped },
    stop: { plan: planStop(topology, all), after: () => stopped, interruptsService: true },
    restart: { plan: planRestart(topology, all, true), interruptsService: true },
    enable: { plan: planBoot(topology, all, true), before: () => ({ unit: "disabled" }) },
    disable: { plan: planBoot(topology, all, false), after: () => ({ unit: "disabled" }) },
    rotatessh: { plan: planKeyRotation(topology, "first-key", "second-key"), journal: "whole" },
  };
}

function rollingCommands(meta: Meta): Commands {
  const upgrade = upgradeOf(meta);
  const { renderer: _renderer, ...patch } = { ...upgrade, packagesOf: () => [{ path: "/hotfix.tar.gz", sizeBytes: 1 }] };
  return {
    upgrade: { plan: planRollout(upgrade), journal: "whole", after: () => renewed },
    patch: { plan: planRollout(patch), journal: "whole", after: () => ({ programs: "new" }) },
    reload: { plan: planRollout({ ...upgrade, packagesOf: () => [], conclusion: [] }), journal: "whole", after: () => ({ config: "new" }) },
  };
}

function membershipCommands(meta: Meta): Commands {
  const joining = installationOf(meta, isScaled);
  const left: Difference = (one) => (isStore(one) ? { isMember: false } : absent);
  return {
    deploy: { plan: planDeploy(installationOf(meta)), journal: "whole", before: () => absent, after: () => installed },
    "scale-out": {
      plan: [...planInstall(joining), ...planJoin(joining)],
      journal: "whole",
      before: (one) => (isScaled(one) ? absent : {}),
      after: (one) => (isScaled(one) ? renewed : relisted(one)),
    },
    "scale-in": {
      plan: planScaleIn(removalOf(meta), joining.added, noInputs),
      journal: "end",
      after: (one) => (isScaled(one) ? left(one) : relisted(one)),
    },
    destroy: { plan: planDestroy(removalOf(meta), () => false), after: () => ({ ...absent, isMember: true }), interruptsService: true },
  };
}

function storeCommands(meta: Meta): Commands {
  const { topology } = meta;
  const all = instancesOf(topology);
  const isTombstone = ({ host }: Instance) => host === "d.invalid";
  const cleaning = cleanStage(topology, { data: true, logs: false, auditLogs: false, isIgnored: () => false });
  return {
    prune: {
      plan: planPrune(removalOf(meta), all.filter(isTombstone), noInputs),
      journal: "end",
      before: (one) => ({ isMember: !isTombstone(one) }),
      after: (one) => (isTombstone(one) ? absent : relisted(one)),
    },
    clean: { plan: [...planStop(topology, all), cleaning], after: () => ({ ...stopped, hasData: false }), interruptsService: true },
    rename: { plan: planMonitorRestart(topology, rendererOf(meta), all.filter(isMonitor), []), after: relisted },
  };
}

function dmCommands(meta: Meta): Commands {
  const plan = [keepOriginalsStage(meta.topology), ...planDeploy({ ...installationOf(meta), takesOver: true })];
  return { import: { plan, journal: "whole", before: () => ({ ...absent, unit: "enabled" }), after: () => installed } };
}

export const scenarios: readonly Scenario[] = [dm, store].flatMap((meta) =>
  [serviceCommands, rollingCommands, membershipCommands, meta === dm ? dmCommands : storeCommands]
    .flatMap((commandsOf) => Object.entries(commandsOf(meta)))
    .map(([command, scenario]) => ({ name: `${meta.topology.kind} ${command}`, meta, ...scenario })),
);
