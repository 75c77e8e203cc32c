import type { Stored } from "../../catalog/entry.ts";
import type { LeaseRecord } from "../../catalog/leases.ts";
import type { Job } from "../job.ts";

export interface Blocker {
  readonly isTransaction: boolean;
  readonly description: string;
}

/** What keeps the job's latest step from being in force everywhere. */
export function blockersOf(job: Stored<Job>, leases: readonly LeaseRecord[]): Blocker[] {
  return leases.flatMap(({ server, version, busyTables }): Blocker[] => {
    if (version < job.version) return [{ isTransaction: false, description: `${server} to answer, or its lease to expire` }];
    const isBusy = busyTables.some((id) => job.tableIds.includes(id));
    return isBusy ? [{ isTransaction: true, description: `an open transaction on ${server}` }] : [];
  });
}
