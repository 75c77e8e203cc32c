import { topologyErrors } from "../errors/topology-errors.ts";
import { type Claim, claimsOf, covers, describeClaim } from "./claims.ts";
import { indentedList } from "./problems.ts";
import type { Topology } from "./types.ts";

/** Refuses ports and directories that another cluster uses. A unit is named after its port, so units cannot collide either. */
export function checkConflicts(topology: Topology, others: readonly { readonly name: string; readonly topology: Topology }[]): void {
  const wanted = claimsOf(topology);
  const conflicts = others.flatMap((other) => {
    const entries = claimsOf(other.topology).flatMap((claim) => machinesOf(claim).map((machine) => ({ machine, claim })));
    const taken = Map.groupBy(entries, ({ machine }) => machine);
    return wanted.flatMap((ours) => {
      const neighbours = machinesOf(ours).flatMap((machine) => taken.get(machine) ?? []);
      const theirs = neighbours.find(({ claim }) => covers(claim, ours) || covers(ours, claim))?.claim;
      return theirs === undefined ? [] : [`${describeClaim(ours)} conflicts with ${describeClaim(theirs)} in cluster ${other.name}`];
    });
  });
  if (conflicts.length > 0) throw topologyErrors.conflict([indentedList(conflicts)]);
}

function machinesOf({ instance }: Claim): string[] {
  return [...new Set([instance.host.toLowerCase(), instance.manageHost.toLowerCase()])];
}
