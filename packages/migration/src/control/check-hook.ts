/** A cutover's hook runs while the application cannot write, which is too late to find a typing mistake. */
import type { World } from "@skein/base";
import { ControlError } from "./command.ts";

/** The command's first word, after any assignments. It has no substitution of a command, so expanding it runs nothing. */
const word = String.raw`(?:[^\s'"\\;&|<>()${"`"}#]|\\.|'[^']*'|"[^"(${"`"}\\]*")`;
const firstWord = new RegExp(String.raw`^\s*((?:\w+=${word}*[ \t]+)*)(?!\w+=)(${word}+)(?:[\s;&|]|$)`);

/** `command -v` also finds a file that may not be executed, or whose interpreter is missing. */
const findProgram = `path=$(command -v -- "$1") || exit 1
case $path in */*) ;; *) exit 0 ;; esac
test -f "$path" && test -x "$path" || exit 1
IFS= read -r line < "$path"
case $line in '#!'*) set -- \${line#??}; test -x "$1" ;; esac`;

/** Runs nothing of it, so only the syntax and the first program can be checked. */
export async function checkHook({ processes }: World, hook: string): Promise<void> {
  const succeeds = async (...args: string[]) => (await processes.spawn("/bin/sh", args).exited).code === 0;
  const refusal = (problem: string) => new ControlError(`the hook cannot be run: ${problem}. Nothing was changed. Please correct --hook`);
  if (!(await succeeds("-n", "-c", hook))) throw refusal("/bin/sh finds a syntax error in it");
  const [, assignments, program] = firstWord.exec(hook) ?? [];
  // The cutover's own variables have no values yet.
  if (program === undefined || program.includes("CUTOVER_")) return;
  if (!(await succeeds("-c", `${assignments}\nset -- ${program}\n${findProgram}`)))
    throw refusal(`${program} or its interpreter does not exist, or is not executable`);
}
