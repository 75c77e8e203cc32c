/** The process of `tiup`: streams, signals and the exit code. */
import { nodeWorld } from "@skein/base";
import { maskSecrets } from "./core/invocation.ts";
import { runTiup } from "./run-tiup.ts";

export async function runTiupProcess(): Promise<void> {
  const { env, stdin, stdout, stderr } = process;
  const argv = process.argv.slice(2);
  const masked = maskSecrets(argv.find((word) => !word.startsWith("-")) ?? "", argv);
  // This replaces the arguments in the process list, where every user of the machine could read a password.
  if (masked.some((word, at) => word !== argv[at])) process.title = ["tiup", ...masked].join(" ");
  const stop = new AbortController();
  let childPid: number | null = null;
  for (const name of ["SIGINT", "SIGTERM", "SIGHUP", "SIGQUIT"] as const)
    process.on(name, () => {
      if (childPid !== null) {
        // The terminal sends Ctrl-C to the child as well.
        if (name !== "SIGINT") process.kill(childPid, name);
      } else if (stop.signal.aborted && name === "SIGINT") process.exit(130);
      else stop.abort(new DOMException(`interrupted by ${name}`, "AbortError"));
    });
  // A closed pipe or terminal must not end an upgrade halfway. Other lost output, as on a full disk, fails the command.
  for (const stream of [stdout, stderr])
    stream.on("error", ({ code }: NodeJS.ErrnoException) => {
      if (code !== "EPIPE") process.exitCode ||= 1;
    });
  const forwardSignals = (pid: number) => {
    childPid = pid;
    return {
      [Symbol.dispose]: () => {
        childPid = null;
      },
    };
  };
  const code = await runTiup({ world: nodeWorld(), env, stdin, stdout, stderr, signal: stop.signal, forwardSignals }, argv);
  if (code !== 0) process.exitCode = code;
}
