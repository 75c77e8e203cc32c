import type { Writable } from "node:stream";
import { stripVTControlCharacters, styleText } from "node:util";

export type Screen = Writable & { readonly isTTY?: boolean; readonly columns?: number; readonly rows?: number };

export type Colour = Parameters<typeof styleText>[0];

/** Every method ends its text with a newline. */
export interface Output {
  readonly isJson: boolean;
  /** A result, such as a table. It is not recorded in the audit log. */
  print(text: string): void;
  json(value: unknown): void;
  /** Progress on standard output; a JSON line with `--format json`. */
  info(message: string): void;
  /** Like `info`, on standard error. */
  warn(message: string): void;
  /** Replaces the live lines below the output. Does nothing without a terminal. */
  status(lines: readonly string[]): void;
  paint(colour: Colour, text: string): string;
}

export interface OutputOptions {
  readonly stdout: Screen;
  readonly stderr: Screen;
  readonly format: string;
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly record: (level: "INFO" | "WARN", message: string) => void;
}

export function createOutput({ stdout, stderr, format, env, record }: OutputOptions): Output {
  const isJson = format === "json";
  const isLive = stdout.isTTY === true && format === "default" && env["TERM"] !== "dumb";
  let liveCount = 0;
  const status = (lines: readonly string[]) => {
    if (!isLive) return;
    // A line that wraps or scrolls away could not be erased.
    const shown = lines.slice(0, (stdout.rows || 24) - 1).map((line) => `${line.slice(0, (stdout.columns || 80) - 1)}\n`);
    stdout.write((liveCount > 0 ? `\x1b[${liveCount}A\r\x1b[J` : "") + shown.join(""));
    liveCount = shown.length;
  };
  const write = (stream: Screen, text: string) => {
    status([]);
    stream.write(text.endsWith("\n") ? text : `${text}\n`);
  };
  const log = (stream: Screen, level: "INFO" | "WARN") => (message: string) => {
    record(level, stripVTControlCharacters(message));
    write(stream, isJson ? JSON.stringify({ level: level.toLowerCase(), message }) : message);
  };
  return {
    isJson,
    status,
    print: (text) => write(stdout, text),
    json: (value) => write(stdout, JSON.stringify(value, null, 2)),
    info: log(stdout, "INFO"),
    warn: log(stderr, "WARN"),
    paint: (colour, text) => (isLive && !env["NO_COLOR"] ? styleText(colour, text, { validateStream: false }) : text),
  };
}
