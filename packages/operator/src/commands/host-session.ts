/** The operator's SSH access, runner and journal, for shell plans on hosts that no topology describes. */
import { userInfo } from "node:os";
import { join } from "node:path";
import { assert, isCodedError, type Secret } from "@skein/base";
import { hostErrors } from "../errors/host-errors.ts";
import { operationErrors } from "../errors/operation-errors.ts";
import { storageFolder } from "../home/home.ts";
import { formatSummary, summarize } from "../plan/describe.ts";
import { forced, type Plan, type ShellStep, type Target } from "../plan/plan.ts";
import { lockCluster } from "../records/cluster-lock.ts";
import { type Credential, findCredential } from "../remote/credentials.ts";
import type { Host } from "../remote/host.ts";
import { createHostPool, type HostPool, type SshClient } from "../remote/host-pool.ts";
import { quote } from "../remote/quote.ts";
import { asCoded, formatFailure } from "../run/failure.ts";
import { beginJournal, beginning, type Journal, type Position, readJournal } from "../run/journal.ts";
import { runOperation, turned } from "../run/operation.ts";
import { createOutput, type Output } from "../run/output.ts";
import { runShellSteps } from "../run/perform.ts";
import { createProgress } from "../run/progress.ts";
import { type Runner, routeOf } from "../run/runner.ts";
import { createPrompts, type Prompts } from "./prompts.ts";
import type { Surroundings } from "./run-operator.ts";

export interface HostSessionOptions {
  /** The folder in TiUP's storage. */
  readonly component: string;
  /** What is changed. It has one journal, and one command at a time. */
  readonly subject: string;
  /** The line that resumes the operation; with `--rollback`, it undoes it. */
  readonly commandLine: string;
  /** In place of the advice that names the options of `tiup`. */
  readonly advice: Readonly<Record<"unreachable" | "loginRefused", string>>;
  readonly user: string | undefined;
  readonly identityFile: string | undefined;
  readonly usePassword: boolean;
  readonly waitMs: number;
  readonly isDryRun: boolean;
  readonly isConfirmed: boolean;
}

/** Reached without SSH. */
export const thisMachine = "localhost";

const connectTimeoutMs = 10_000;
const concurrency = 16;

/** Prints the operator's errors as `tiup` does, and returns the exit code. */
export async function withHostSession(
  around: Surroundings,
  options: HostSessionOptions,
  work: (session: HostSession) => Promise<void>,
): Promise<number> {
  const { world, env, stderr, signal } = around;
  try {
    const storage = storageFolder(env, options.component);
    await using resources = new AsyncDisposableStack();
    if (!options.isDryRun) resources.use(await lockCluster(world, storage, options.subject, options.commandLine));
    await work(new HostSession(around, options, storage, resources));
    return 0;
  } catch (error) {
    if (!isCodedError(error)) throw error;
    stderr.write(formatFailure(error, []));
    return signal.aborted ? 130 : 1;
  }
}

export class HostSession {
  readonly output: Output;
  readonly prompts: Prompts;
  /** Shell variables of every step. They are not exported, and never reach the journal. */
  readonly secrets = new Map<string, Secret>();
  readonly #around: Surroundings;
  readonly #options: HostSessionOptions;
  readonly #folder: string;
  readonly #pools: Readonly<Record<"local" | "ssh", HostPool>>;
  #credential: Promise<Credential> | undefined;

  constructor(around: Surroundings, options: HostSessionOptions, storage: string, resources: AsyncDisposableStack) {
    const { world, env, stdin, stdout, signal } = around;
    const settings = { knownHostsFile: join(storage, "known_hosts"), connectTimeoutMs, commandTimeoutMs: options.waitMs, env };
    const poolOf = (client: SshClient) => resources.use(createHostPool(world, { ...settings, client }));
    this.output = createOutput({ ...around, format: "default", record: () => {} });
    this.prompts = createPrompts(stdin, stdout, options.isConfirmed, signal);
    this.#around = around;
    this.#options = options;
    this.#folder = join(storage, "operations", encodeURIComponent(options.subject));
    this.#pools = { local: poolOf("none"), ssh: poolOf("builtin") };
  }

  /** Runs a step that changes nothing, also in a dry run, and returns its output. */
  look(target: Target, step: ShellStep): Promise<string> {
    return this.#run(target, step, this.#around.signal);
  }

  unfinished(): Promise<Journal | null> {
    return readJournal(this.#around.world.disk, this.#folder);
  }

  /** Shows the plan and asks first. After a failed step it is undone. */
  async carryOut(plan: Plan, texts: { readonly intent: string; readonly success: string }): Promise<void> {
    if (!(await this.#mayRun(texts.intent, plan))) return;
    const operation = { command: this.#options.commandLine, identity: "", metaText: "", plan, success: texts.success };
    await beginJournal(this.#around.world.disk, this.#folder, operation);
    await this.#finish({ ...operation, position: beginning }, "forward");
  }

  async resume(journal: Journal): Promise<void> {
    await this.#continue(journal, "forward");
  }

  async rollBack({ isForced }: { readonly isForced: boolean }): Promise<void> {
    const journal = await this.unfinished();
    if (journal === null) throw operationErrors.usage([`no unfinished operation for ${this.#options.subject} is recorded on this machine`]);
    await this.#continue(isForced ? { ...journal, plan: forced(journal.plan) } : journal, "back");
  }

  async #continue(journal: Journal, direction: Position["direction"]): Promise<void> {
    const remaining = routeOf(journal.plan, turned(journal, direction)).map(({ stage }) => stage);
    const intent = `Will ${direction === "forward" ? "resume" : "roll back"} \`${journal.command}\`.`;
    if (!(await this.#mayRun(intent, remaining))) return;
    // A prompt in the middle of a step would be drawn over by its progress.
    if (this.#options.usePassword) await this.#findCredential();
    await this.#finish(journal, direction);
  }

  async #mayRun(intent: string, plan: Plan): Promise<boolean> {
    const summary = summarize(plan, concurrency);
    this.output.print(intent);
    if (this.#options.isDryRun) this.output.print(formatSummary(summary));
    else await this.prompts.confirm(summary.stages.map(({ title }) => `  - ${title}`).join("\n"));
    return !this.#options.isDryRun;
  }

  async #finish(journal: Journal, direction: Position["direction"]): Promise<void> {
    const { world, signal } = this.#around;
    const runner: Runner = {
      clock: world.clock,
      progress: createProgress(world.clock, this.output),
      concurrency,
      signal,
      perform: async ({ target, steps }, report) => {
        for (const step of steps) {
          assert(target !== undefined && step.kind === "shell", "a host session runs shell steps only");
          report(step.about);
          await this.#run(target, step);
        }
      },
    };
    await runOperation(runner, world.disk, this.#folder, journal, {
      direction,
      rollsBackOnFailure: direction === "forward",
      commandFor: (verb) => `${this.#options.commandLine}${verb === "rollback" ? " --rollback" : ""}`,
    });
    this.output.info(direction === "forward" ? journal.success : `Rolled back \`${journal.command}\``);
  }

  async #run(target: Target, step: ShellStep, signal?: AbortSignal): Promise<string> {
    const variables = [...this.secrets].map(([name, value]) => `${name}=${quote(value.reveal())}\n`).join("");
    try {
      return await runShellSteps(await this.#hostOf(target), [{ ...step, script: variables + step.script }], { signal });
    } catch (error) {
      const kind = (["unreachable", "loginRefused"] as const).find((name) => hostErrors[name].is(error));
      throw kind === undefined ? error : asCoded(error).with({ workaround: this.#options.advice[kind] });
    }
  }

  async #hostOf({ manageHost: host, sshPort: port }: Target): Promise<Host> {
    const { user = userInfo().username } = this.#options;
    if (host === thisMachine) return this.#pools.local.get({ host, port, user, credential: { kind: "agent", socket: "" } });
    return this.#pools.ssh.get({ host, port, user, credential: await this.#findCredential() });
  }

  #findCredential(): Promise<Credential> {
    const { world, env } = this.#around;
    const { usePassword, identityFile } = this.#options;
    this.#credential ??= findCredential(world, { usePassword, identityFile, env, askSecret: (prompt) => this.prompts.askSecret(prompt) });
    return this.#credential;
  }
}
