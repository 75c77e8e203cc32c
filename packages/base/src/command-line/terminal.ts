/** The terminal that a launcher passes to a console program. */
import { createInterface } from "node:readline";
import type { Readable, Writable } from "node:stream";

export interface Terminal {
  readonly stdout: (text: string) => void;
  readonly stderr: (text: string) => void;
  readonly env: Readonly<Record<string, string | undefined>>;
  /** Standard input is interactive. */
  readonly isTerminal: boolean;
  /** Reads lines from standard input. If it is interactive, shows `prompt` and offers `earlier` (oldest first) as history. */
  readonly lines: (prompt: string, earlier?: readonly string[]) => AsyncIterable<string>;
}

export function terminalOf(streams: {
  readonly stdin: Readable & { readonly isTTY?: boolean };
  readonly stdout: Writable;
  readonly stderr: Writable;
  readonly env: Readonly<Record<string, string | undefined>>;
}): Terminal {
  const isTerminal = streams.stdin.isTTY === true;
  // A reader that closes the pipe early (`pd-ctl store | head`) is not an error.
  for (const stream of [streams.stdout, streams.stderr])
    stream.on("error", (error: NodeJS.ErrnoException) => {
      if (error.code !== "EPIPE") throw error;
    });
  return {
    stdout: (text) => void streams.stdout.write(text),
    stderr: (text) => void streams.stderr.write(text),
    env: streams.env,
    isTerminal,
    lines: async function* (prompt, earlier = []) {
      const reader = createInterface({
        input: streams.stdin,
        terminal: isTerminal,
        historySize: 1000,
        history: [...earlier].reverse(),
        prompt,
        ...(isTerminal ? { output: streams.stdout } : {}),
      });
      if (isTerminal) reader.prompt();
      try {
        for await (const line of reader) {
          yield line;
          if (isTerminal) reader.prompt();
        }
      } finally {
        reader.close();
      }
    },
  };
}
