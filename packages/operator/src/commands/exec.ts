import { hostErrors } from "../errors/host-errors.ts";
import { hostKeyOf } from "../plan/plan.ts";
import { reasonOf } from "../run/failure.ts";
import type { Output } from "../run/output.ts";
import type { Command, Context } from "./command.ts";
import { distinct, mapConcurrently } from "./each-host.ts";
import { dryRunFlag } from "./flags.ts";
import { fillTemplate } from "./instance-template.ts";
import { select, selectionFlags } from "./selection.ts";

interface Result {
  readonly host: string;
  readonly command: string;
  /** Null if the command did not run to its end; `error` then says why. */
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
  readonly error?: string;
}

export const execCommand: Command = {
  usage: "exec <cluster-name>",
  about: "Run a shell command on the hosts of a cluster",
  argCount: [1, 1],
  flags: [
    { name: "command", kind: "string", fallback: "ls", about: "The command; may contain fields such as {{.LogDir}}" },
    { name: "sudo", kind: "bool", about: "Run as root" },
    ...selectionFlags,
    dryRunFlag,
  ],
  run: exec,
};

async function exec(context: Context): Promise<void> {
  const { flags, output, signal, isDryRun } = context;
  const cluster = await context.cluster();
  const sudo = flags.bool("sudo");
  const jobs = distinct(
    select(flags, cluster.meta.topology, { acceptsHosts: true }).map((at) => ({ at, command: fillTemplate(flags.text("command"), at) })),
    ({ at, command }) => [hostKeyOf(at), command],
  );
  if (isDryRun || !output.isJson)
    for (const { at, command } of jobs)
      output.info(`${isDryRun ? "Would run" : "Run"} command on ${at.manageHost}(sudo:${sudo}): ${command}`);
  if (isDryRun) return;
  const results = await mapConcurrently(context, jobs, async ({ at, command }): Promise<Result> => {
    const outcome = await context
      .host(cluster, at)
      .run(command, { sudo, signal, endsWithCaller: true })
      .catch((error: unknown) => ({ code: null, stdout: "", stderr: "", error: reasonOf(error) }));
    return { host: at.manageHost, command, ...outcome };
  });
  if (output.isJson) output.json({ results });
  else for (const result of results) print(output, result);
  const failed = new Set(results.filter(({ code }) => code !== 0).map(({ host }) => host));
  if (failed.size > 0) throw hostErrors.failedOnHosts(["the command", [...failed].join(",")]);
}

function print(output: Output, { host, command, code, stdout, stderr, error }: Result): void {
  output.print(`Outputs of ${output.paint("cyan", command)} on ${output.paint("cyan", host)}:`);
  if (stdout !== "") output.print(`${output.paint("green", "stdout")}:\n${stdout}\n`);
  if (stderr !== "") output.print(`${output.paint("red", "stderr")}:\n${stderr}\n`);
  if (code !== 0) output.warn(`${host}: ${error ?? `exit code ${code}`}`);
}
