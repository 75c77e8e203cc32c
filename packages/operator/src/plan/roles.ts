/** What the order of operations depends on. */
import { isExporter } from "../topology/instances.ts";
import type { Instance } from "../topology/types.ts";

/** Coordinators elect a leader, and serve only while a majority of them runs. */
export const isCoordinator = ({ role }: Instance): boolean => role === "dm-master" || role === "pd";

/** A store's regions must move elsewhere before it can be deleted. */
export const isStore = ({ role }: Instance): boolean => role === "tikv" || role === "tiflash";

/** The coordinators keep a record of it. */
export const isMember = (instance: Instance): boolean => isCoordinator(instance) || isStore(instance) || instance.role === "dm-worker";

/** Nothing depends on a monitor, so monitors start and stop in any order. */
export const isMonitor = ({ role }: Instance): boolean => isExporter(role) || ["prometheus", "grafana", "alertmanager"].includes(role);

export const majorityOf = (count: number): number => Math.floor(count / 2) + 1;

export const rolesIn = (instances: readonly Instance[]): string => [...new Set(instances.map(({ role }) => role))].join(", ");
