/** The first start of a SQL server gives root a password, and so does `start --init`. */
import { join } from "node:path";
import { isCodedError, Secret } from "@skein/base";
import { operationErrors } from "../errors/operation-errors.ts";
import { openRootSession } from "../members/root-password.ts";
import type { Cluster } from "../run/cluster-store.ts";
import type { Instance } from "../topology/types.ts";
import type { Context } from "./command.ts";

/** Without this file, a start leaves root alone: applications of an older cluster may rely on its empty password. */
const markOf = ({ folder }: Cluster) => join(folder, "root-has-no-password");

/** For a region store that has no data yet. */
export async function markRootAsNew({ world, kind, isDryRun }: Context, cluster: Cluster): Promise<void> {
  if (kind === "cluster" && !isDryRun) await world.disk.writeFileAtomic(markOf(cluster), "");
}

/** A start that fails on one host leaves the SQL servers on the others running. */
export function withOpenRootAdvice(error: unknown): unknown {
  const advice = "--init has not set a password. Repeat the command, or add -N with one running tidb server to set it now.";
  return isCodedError(error) ? error.with({ workaround: `${error.workaround} ${advice}` }) : error;
}

/** `started` are the instances that the command has started. */
export async function initializeRoot(context: Context, cluster: Cluster, started: readonly Instance[]): Promise<void> {
  const { world, flags, output } = context;
  const server = started.find(({ role }) => role === "tidb");
  if (server === undefined || !(flags.bool("init") || (await world.disk.stat(markOf(cluster))))) return;
  if (context.isDryRun) return output.warn(`Root would then get a random password on tidb ${server.id}.`);
  try {
    using session = await openRootSession(
      context.host(cluster, server),
      cluster.meta.topology,
      server,
      flags.number("wait-timeout") * 1000,
    );
    const password = Secret.generate(world.random).reveal();
    // Shown first, so that no failure can leave a password that nobody knows. `print` bypasses the audit log.
    output.print(output.isJson ? JSON.stringify({ root_password: password }) : `The new password is: '${password}'.`);
    await session.setPassword(password);
    output.info("The password of the SQL user root has been changed. Save it now: it is not stored, and cannot be shown again.");
  } catch (error) {
    if (flags.bool("init") || !operationErrors.rootHasPassword.is(error)) throw error;
  }
  await world.disk.remove(markOf(cluster));
}
