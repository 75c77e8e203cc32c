import type { Tool } from "../config/tool.ts";
import { places } from "./core/layout.ts";
import type { DiskSet } from "./disk-set.ts";
import { dcrErrors } from "./errors.ts";
import { ownIdentity, type ProcessIdentity, probeProcess } from "./process-identity.ts";

interface Ticket {
  readonly nonce: number;
  readonly process: ProcessIdentity;
}

const leaseSeconds = 30;

/**
 * Keeps two tools from changing the DCR at once, by Lamport's splitter: of those who find the lock free, only the last one to have
 * announced itself goes on.
 */
export async function lockForTool(tool: Tool, disks: DiskSet): Promise<AsyncDisposable> {
  const ticket: Ticket = { nonce: tool.world.random.u32(), process: await ownIdentity(tool) };
  await disks.write(places.lockContender, ticket);
  await awaitRelease(tool, disks);
  await disks.write(places.lockHolder, ticket);
  if ((await disks.read<Ticket>(places.lockContender))?.nonce !== ticket.nonce) throw dcrErrors.changedMeanwhile();
  return { [Symbol.asyncDispose]: () => disks.write(places.lockHolder, null) };
}

/** A tool holds the lock for milliseconds, so one that still has it after the lease has died on another host. */
async function awaitRelease(tool: Tool, disks: DiskSet): Promise<void> {
  for (let seconds = 0; seconds < leaseSeconds; seconds++) {
    const holder = await disks.read<Ticket>(places.lockHolder);
    if (holder === null || (await probeProcess(tool, holder.process)) === "gone") return;
    await tool.world.clock.sleep(tool.secondMs, tool.signal);
  }
}
