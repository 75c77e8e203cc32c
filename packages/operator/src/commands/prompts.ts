import type { Readable, Writable } from "node:stream";
import { Secret, unlessAborted } from "@skein/base";
import { operationErrors } from "../errors/operation-errors.ts";

export type Keyboard = Readable & { readonly isTTY?: boolean; setRawMode?(isRaw: boolean): unknown };

export interface Prompts {
  /** Shows the text and asks whether to continue; throws unless the answer is yes. Skipped with `--yes` and `--dry-run`. */
  confirm(text: string, question?: string): Promise<void>;
  /** Like `confirm`, but the answer must be the sentence. */
  confirmSentence(text: string, sentence: string): Promise<void>;
  /** One line; null at the end of the input. */
  ask(prompt: string): Promise<string | null>;
  askSecret(prompt: string): Promise<Secret>;
}

const answerBytesMax = 4096;

export function createPrompts(stdin: Keyboard, screen: Writable, isConfirmed: boolean, signal: AbortSignal): Prompts {
  const ask = async (prompt: string, isHidden = false) => {
    const isRaw = isHidden && stdin.isTTY === true;
    if (isRaw) stdin.setRawMode?.(true);
    screen.write(prompt);
    try {
      return await readLine(stdin, isRaw, signal);
    } finally {
      // Node stops reading standard input on this event; an open terminal would otherwise keep the process alive.
      stdin.emit("pause");
      if (isRaw) stdin.setRawMode?.(false);
      if (isRaw || stdin.isTTY !== true) screen.write("\n");
    }
  };
  return {
    ask,
    askSecret: async (prompt) => new Secret((await ask(prompt, true)) ?? ""),
    confirm: async (text, question = "Do you want to continue?") => {
      if (isConfirmed) return;
      const answer = await ask(`${text}\n${question} [y/N]: `);
      if (!/^y(es)?$/i.test(answer?.trim() ?? "")) throw operationErrors.declined([]);
    },
    confirmSentence: async (text, sentence) => {
      if (isConfirmed) return;
      if ((await ask(`${text}\n(Type "${sentence}" to continue)\n: `))?.trim() !== sentence) throw operationErrors.declined([]);
    },
  };
}

/** Unlike readline, this leaves the following lines in the stream, so piped input can answer several prompts. */
async function readLine(stdin: Readable, isRaw: boolean, signal: AbortSignal): Promise<string | null> {
  let bytes: number[] = [];
  while (bytes.length < answerBytesMax) {
    const byte = await readByte(stdin, signal);
    if (byte === undefined && bytes.length === 0) return null;
    const key = String.fromCharCode(byte ?? 10);
    if (key === "\n" || (isRaw && key === "\r")) break;
    // In raw mode the terminal handles neither Ctrl-C and Ctrl-D, nor Ctrl-U and backspace.
    if (isRaw && "\x03\x04".includes(key)) throw operationErrors.declined([]);
    if (isRaw && key === "\x15") bytes = [];
    else if (isRaw && "\b\x7f".includes(key)) bytes = [...Buffer.from(Buffer.from(bytes).toString().replace(/.$/u, ""))];
    else bytes.push(key.charCodeAt(0));
  }
  return Buffer.from(bytes).toString().replace(/\r$/, "");
}

async function readByte(stdin: Readable, signal: AbortSignal): Promise<number | undefined> {
  for (;;) {
    const read = stdin.read(1) as Buffer | null;
    if (read !== null || !stdin.readable) return read?.[0];
    const { promise, resolve } = Promise.withResolvers<void>();
    const events = ["readable", "end", "error"];
    for (const event of events) stdin.on(event, resolve);
    try {
      await unlessAborted(promise, signal);
    } finally {
      for (const event of events) stdin.off(event, resolve);
    }
  }
}
