/** How a script travels: on standard input, ahead of its data, so that process lists and sudo's log never show it. */
import type { Secret } from "@skein/base";
import { quote } from "./quote.ts";

export interface Frame {
  readonly command: string;
  readonly input: string;
}

export interface FrameOptions {
  readonly sudo: boolean;
  /** The answer if sudo asks. */
  readonly password: Secret | undefined;
  /** The host ends the script after this time, even if the operator has died. */
  readonly limitS: number | undefined;
}

/** Printed before the script's output. What precedes it comes from login scripts; without it, the script never started. */
export const startMark = "--tiup-output--\n";

export function frameScript(script: string, { sudo, password, limitS }: FrameOptions): Frame {
  const inner = frame(
    `export LANG=C LC_ALL=C PATH="$PATH:/bin:/sbin:/usr/bin:/usr/sbin"; printf %s ${quote(startMark)}; eval ${quote(script)}`,
  );
  const command = limitS === undefined ? inner.command : `timeout -k 5 ${limitS} ${inner.command}`;
  if (!sudo) return { command, input: inner.input };
  if (password === undefined) return { command: `sudo -n -H ${command}`, input: inner.input };
  // With -k, sudo asks either both times or never, so the password cannot end up in the script's input.
  const outer = frame(`if sudo -k -n true 2>/dev/null; then exec sudo -n -H ${command}; fi
password=${quote(password.reveal())}
printf '%s\\n' "$password" | sudo -k -S -p '' true || exit
exec sudo -k -S -p '' -H ${command} < <(printf '%s\\n' "$password"; exec cat 2>/dev/null)`);
  return { command: outer.command, input: outer.input + inner.input };
}

/** Needs a time limit, because `timeout` creates the process group that is signalled. */
export function untilInputCloses(script: string): string {
  return `{ read -r; kill -- -$PPID; } <&0 &>/dev/null & disown
(eval ${quote(script)}) </dev/null
code=$?; kill -KILL $!; exit $code`;
}

function frame(script: string): Frame {
  // The braces make a script that arrived only in part a syntax error, so none of it runs.
  const input = `{ ${script}\n}`;
  return { command: `bash --norc -c 'eval "$(head -c ${Buffer.byteLength(input)})"'`, input };
}
