/** `start --init` */
import { isCodedError } from "@skein/base";
import { operationErrors } from "../errors/operation-errors.ts";
import { generatePassword, openRootSession } from "../members/root-password.ts";
import type { Instance } from "../topology/types.ts";
import type { Context } from "./command.ts";
import { select } from "./selection.ts";

export async function findSqlServer(context: Context): Promise<Instance> {
  const server = select(context.flags, (await context.cluster()).meta.topology).find(({ role }) => role === "tidb");
  if (server === undefined) throw operationErrors.usage(["--init sets the SQL password of root, but no tidb server would be started"]);
  return server;
}

/** A start that fails on one host leaves the SQL servers on the others running. */
export function withOpenRootAdvice(error: unknown): unknown {
  const advice =
    "--init has not set a password, so SQL servers that did start may let anyone in as root. " +
    "Repeat the command, or add -N with one running tidb server to set the password now.";
  return isCodedError(error) ? error.with({ workaround: `${error.workaround} ${advice}` }) : error;
}

export async function initializeRoot({ world, flags, output, isDryRun }: Context, server: Instance): Promise<void> {
  if (isDryRun) return output.warn(`--init would then give root a random password on tidb ${server.id}.`);
  using session = await openRootSession(world, server, flags.number("wait-timeout") * 1000);
  const password = generatePassword(world.random);
  // Shown first, so that no failure can leave a password that nobody knows. `print` bypasses the audit log.
  output.print(output.isJson ? JSON.stringify({ root_password: password }) : `The new password is: '${password}'.`);
  await session.setPassword(password);
  output.info("The root password has been changed. Save it now: it is not stored, and cannot be shown again.");
}
