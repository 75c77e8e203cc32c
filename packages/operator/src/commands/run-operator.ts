/** The frame of every command of `tiup dm` and `tiup cluster`: audit entry, lock, error report and exit code. */

import { builtFrom, type World } from "@skein/base";
import { operationErrors } from "../errors/operation-errors.ts";
import { markTiupFolder } from "../home/files.ts";
import { type Environment, storageFolder } from "../home/home.ts";
import { type AuditLog, openAudit } from "../records/audit.ts";
import { lockCluster } from "../records/cluster-lock.ts";
import { quote } from "../remote/quote.ts";
import { openClusterStore } from "../run/cluster-store.ts";
import { asCoded, formatFailure } from "../run/failure.ts";
import { readJournal } from "../run/journal.ts";
import { createOutput, type Screen } from "../run/output.ts";
import type { Kind } from "../topology/types.ts";
import { createAccess, withJumpHost } from "./access.ts";
import { continueOperation } from "./carry-out.ts";
import type { Context } from "./command.ts";
import { commandList } from "./command-list.ts";
import { dryRunFlag, loginFlags, onFailureFlag, transferTimeoutFlag } from "./flags.ts";
import { type Invocation, parseInvocation } from "./invocation.ts";
import { createPrompts, type Keyboard } from "./prompts.ts";

export interface Surroundings {
  readonly world: World;
  readonly env: Environment;
  readonly stdin: Keyboard;
  readonly stdout: Screen;
  readonly stderr: Screen;
  /** Aborts on Ctrl-C. */
  readonly signal: AbortSignal;
}

/** Returns the exit code: 0, 1 after a failure, or 130 after Ctrl-C. */
export async function runOperator(kind: Kind, argv: readonly string[], around: Surroundings): Promise<number> {
  const { world, env, stdout, stderr, signal } = around;
  try {
    const invocation = parseInvocation(kind, commandList, argv);
    if (invocation.help !== undefined) {
      stdout.write(invocation.flags.bool("version") ? `tiup ${kind} (Skein ${builtFrom().commit})\n` : invocation.help);
      return 0;
    }
    await markTiupFolder(world.disk, storageFolder(env, kind));
    await using audit = await openAudit(world, storageFolder(env, kind), ["tiup", kind, ...argv], env["TIUP_AUDIT_ID"]);
    await invoke(kind, invocation, around, audit).catch((thrown: unknown) => {
      const error = signal.aborted && thrown === signal.reason ? operationErrors.interrupted([]) : asCoded(thrown);
      audit.log("ERROR", error.message, thrown !== error && thrown instanceof Error ? { stack: thrown.stack } : undefined);
      throw error;
    });
    audit.log("INFO", "The command succeeded");
    return 0;
  } catch (thrown) {
    stderr.write(formatFailure(asCoded(thrown instanceof SuppressedError ? thrown.suppressed : thrown), argv));
    return signal.aborted ? 130 : 1;
  }
}

async function invoke(kind: Kind, invocation: Invocation, around: Surroundings, audit: AuditLog): Promise<void> {
  await using resources = new AsyncDisposableStack();
  const context = await createContext(kind, invocation, around, audit, resources);
  const { command } = invocation;
  const [name] = invocation.args;
  if (command.changes && name !== undefined) {
    const folder = context.clusters.folderOf(name);
    await context.lock(name);
    const announce = () => context.output.warn("Stopping at the next safe point. Press Ctrl-C again to quit at once.");
    around.signal.addEventListener("abort", announce);
    resources.defer(() => around.signal.removeEventListener("abort", announce));
    const journal = command.allowsUnfinished ? null : await readJournal(around.world.disk, folder);
    if (journal !== null && (command.resumes?.(context.flags, journal.command) ?? journal.identity === context.identity))
      return await continueOperation(context, "forward");
    if (journal !== null) throw operationErrors.unfinished([name, journal.command]);
  }
  await command.run?.(context);
}

async function createContext(
  kind: Kind,
  invocation: Invocation,
  around: Surroundings,
  audit: AuditLog,
  resources: AsyncDisposableStack,
): Promise<Context> {
  const { env, signal } = around;
  const { argv, args, flags } = invocation;
  const storage = storageFolder(env, kind);
  const clusters = openClusterStore(around.world, kind, storage);
  const commandLine = ["tiup", kind, ...argv].map(quote).join(" ");
  const isDryRun = flags.bool("dry-run");
  const format = flags.bool("json") ? "json" : flags.text("format");
  const output = createOutput({ ...around, format, record: (level, message) => audit.log(level, message) });
  const prompts = createPrompts(around.stdin, output.isJson ? around.stderr : around.stdout, flags.bool("yes") || isDryRun, signal);
  const world = await withJumpHost({ ...around, flags, prompts }, storage, resources);
  const basics = { world, env, kind, commandLine, args, flags, isDryRun, signal, output, prompts, storage, clusters };
  return {
    ...basics,
    ...createAccess(basics, isDryRun && !(await clusters.names()).includes(args[0] ?? ""), resources),
    auditId: audit.id,
    identity: await identityOf(world, invocation),
    cluster: () => clusters.load(args[0] ?? ""),
    lock: async (name) => {
      if (!isDryRun) resources.use(await lockCluster(world, storage, name, commandLine));
    },
    dispatch: (words) => invoke(kind, parseInvocation(kind, commandList, words), around, audit),
  };
}

/** Covers the file that the last argument may name: after an edit, the same words ask for another change. */
async function identityOf({ disk }: World, { command, args, flags }: Invocation): Promise<string> {
  const incidental = [dryRunFlag, onFailureFlag, transferTimeoutFlag, ...loginFlags];
  const values = command.flags?.filter((flag) => !incidental.includes(flag)).map(({ name }) => flags.list(name));
  const file = command.changes && args.length > 1 ? await disk.stat(args.at(-1) ?? "") : null;
  return JSON.stringify([command.usage, args, values, file]);
}
