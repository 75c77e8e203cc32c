/** The loop that all consoles share: one statement a line, from standard input or a script. */
import { isAbort, unlessAborted } from "@skein/base";
import { errors, type Failure, failureOf } from "../errors.ts";
import { type Text, text } from "../text.ts";
import { readUserText } from "./read-ini.ts";
import type { Tool } from "./tool.ts";

export interface ConsoleOptions {
  readonly prompt: string;
  /** Runs a statement, given without its final `;`. The loop itself handles `exit`, `quit`, comments and empty lines. */
  readonly run: (statement: string) => Promise<void>;
  /** The line to print when `run` throws; `[code]:text` by default. */
  readonly failureLine?: (failure: Failure, statement: string) => Text | string;
  /** Read instead of standard input. */
  readonly scriptFile?: string | undefined;
  readonly stopsOnFailure?: boolean;
  /** Prints `Used time: …` after each statement. */
  readonly isTimed?: boolean;
  /** Ends the wait for input; the tool's signal by default. */
  readonly signal?: AbortSignal;
}

/** A server keeps running after `end`, because it may have been started without standard input. */
export type ConsoleEnd = "exit" | "end" | "failure";

export async function runConsole(tool: Tool, options: ConsoleOptions): Promise<ConsoleEnd> {
  const { scriptFile, signal = tool.signal } = options;
  const lines = scriptFile === undefined ? inputLines(tool, options.prompt, signal) : await scriptLines(tool, scriptFile);
  for await (const line of lines) {
    if (signal.aborted) break;
    const statement = line.trim().replace(/\s*;$/, "");
    if (statement === "" || statement.startsWith("#")) continue;
    if (/^(exit|quit)$/i.test(statement)) return "exit";
    if (!(await runStatement(tool, options, statement)) && options.stopsOnFailure) return "failure";
  }
  return "end";
}

/** Lines of standard input until it ends or the signal aborts. The prompt is printed for piped input too. */
export async function* inputLines({ terminal }: Tool, prompt: string, signal: AbortSignal): AsyncGenerator<string> {
  const lines = terminal.lines(prompt)[Symbol.asyncIterator]();
  try {
    for (;;) {
      if (!terminal.isTerminal) terminal.stdout(prompt);
      const next = await unlessAborted(lines.next(), signal);
      if (next.done) return;
      yield next.value;
    }
  } catch (error) {
    if (!isAbort(error, signal)) throw error;
  } finally {
    // After an abort a read is still pending, and closing would wait for it.
    if (!signal.aborted) await lines.return?.();
  }
}

export interface Word {
  readonly text: string;
  readonly isQuoted: boolean;
}

/** Splits at blanks. `,` and `=` are words of their own, and `''` inside quotes is one quote. */
export function wordsOf(statement: string): Word[] {
  return [...statement.matchAll(/'((?:[^']|'')*)'|[,=']|[^\s,=']+/g)].map(([word, quoted]) => {
    if (word === "'") throw errors.syntax(withoutPasswords(statement));
    return { text: quoted?.replaceAll("''", "'") ?? word, isQuoted: quoted !== undefined };
  });
}

export function withoutPasswords(statement: string): string {
  return statement.replace(/\b(identified\s+by|passw(?:or)?d|login|asmsys)\b.+/is, "$1 ******");
}

export function formatFailure({ code, text: { en, zh } }: Failure): Text {
  return text(`[${code}]:${en}`, `[${code}]:${zh}`);
}

/** `5.384(ms)`, or `00:00:01.517` from one second on. */
export function formatElapsed(ms: number): string {
  return ms < 1000 ? `${ms.toFixed(3)}(ms)` : new Date(ms).toISOString().slice(11, 23);
}

async function runStatement(tool: Tool, options: ConsoleOptions, statement: string): Promise<boolean> {
  const { clock, log } = tool.world;
  const startMs = clock.monotonicMs();
  try {
    await options.run(statement);
    log.info("statement succeeded", { statement: withoutPasswords(statement), code: 0 });
    return true;
  } catch (error) {
    const failure = failureOf(error);
    log.error("statement failed", { statement: withoutPasswords(statement), code: failure.code, desc: failure.text.en });
    tool.say((options.failureLine ?? formatFailure)(failure, statement));
    return false;
  } finally {
    if (options.isTimed) tool.say(`Used time: ${formatElapsed(clock.monotonicMs() - startMs)}.`);
  }
}

async function scriptLines(tool: Tool, file: string): Promise<string[]> {
  const lines = (await readUserText(tool, file)).split(/\r\n?|\n/);
  if (lines[0]?.trim().toLowerCase() !== "#asm script file")
    throw errors.badIni(`${file}:1`, text('the first line must be "#asm script file"', '第一行必须是 "#asm script file"'));
  return lines;
}
