/** Splits the file of LOAD DATA into rows and fields. The result does not depend on where the chunks of the file end. */
import type { Ast, ByteString } from "@skein/mysql";
import { writeErrors } from "./errors.ts";

export type Fields = (ByteString | null)[];

const rowBytesMax = 16 * 1024 * 1024;
const escapes: Readonly<Record<string, string>> = { 0: "\0", b: "\b", n: "\n", r: "\r", t: "\t", Z: "\x1a" };

type FieldEnd = "field" | "line" | "text";

export class FileSplitter {
  readonly #format: Ast.FileFormat;
  /** Marks the bytes that may start an escape, a quote or a terminator. */
  readonly #isSpecial = new Uint8Array(256);
  /** How far a decision looks beyond the start of a line terminator. */
  readonly #lookahead: number;
  #linesToSkip: number;
  #text: ByteString = "";
  #at = 0;
  /** An unfinished row is read again only when the text has doubled, which keeps the work linear. */
  #retryLength = 0;

  constructor(format: Ast.FileFormat, linesToSkip: number) {
    this.#format = format;
    this.#linesToSkip = linesToSkip;
    this.#lookahead = format.fieldsTerminatedBy.length + format.linesTerminatedBy.length;
    for (const mark of [format.fieldsTerminatedBy, format.linesTerminatedBy, format.enclosedBy, format.escapedBy]) {
      if (mark !== "") this.#isSpecial[mark.charCodeAt(0)] = 1;
    }
  }

  /** Returns rows that are complete. */
  push(chunk: ByteString): Fields[] {
    this.#text += chunk;
    return this.#text.length < this.#retryLength ? [] : this.#readRows(false);
  }

  /** Returns the remaining rows. The last one needs no terminator. */
  finish(): Fields[] {
    return this.#readRows(true);
  }

  #readRows(isFinal: boolean): Fields[] {
    const rows: Fields[] = [];
    let consumed = 0;
    for (this.#at = 0; this.#at < this.#text.length; consumed = this.#at) {
      const row = this.#linesToSkip > 0 ? this.#skipLine() : this.#readRow();
      if (this.#at - consumed > rowBytesMax) throw writeErrors.lineTooLong(rowBytesMax);
      if (!isFinal && this.#at + this.#lookahead > this.#text.length) break;
      if (row === undefined) this.#linesToSkip--;
      else rows.push(row);
    }
    this.#text = this.#text.slice(consumed);
    this.#retryLength = Math.min(2 * this.#text.length, rowBytesMax);
    return rows;
  }

  /** As in MySQL, quotes mean nothing in an ignored line. */
  #skipLine(): undefined {
    const { linesTerminatedBy, escapedBy, enclosedBy } = this.#format;
    while (this.#at < this.#text.length && !this.#eat(linesTerminatedBy)) {
      this.#at += this.#text[this.#at] === escapedBy && escapedBy !== enclosedBy ? 2 : 1;
    }
  }

  #readRow(): Fields | undefined {
    const { linesStartingBy } = this.#format;
    const start = this.#text.indexOf(linesStartingBy, this.#at);
    this.#at = start === -1 ? this.#text.length : start + linesStartingBy.length;
    if (this.#at === this.#text.length) return undefined;
    const fields: Fields = [];
    while (this.#readField(fields) === "field");
    return fields;
  }

  #readField(fields: Fields): FieldEnd {
    const text = this.#text;
    const { enclosedBy } = this.#format;
    const start = this.#at;
    const isQuoted = enclosedBy !== "" && this.#eat(enclosedBy);
    let value = "";
    for (;;) {
      value += this.#readPlainBytes();
      const stop = this.#at;
      const escaped = this.#readEscape(isQuoted);
      const end = escaped === undefined ? this.#readEnd(isQuoted) : undefined;
      if (end === undefined) {
        value += escaped ?? text[this.#at++];
        continue;
      }
      if (isQuoted && stop === text.length) fields.push(enclosedBy + value);
      else fields.push(this.#meansNull(value, stop - start, isQuoted) ? null : value);
      return end;
    }
  }

  #readPlainBytes(): ByteString {
    const text = this.#text;
    const start = this.#at;
    let at = start;
    while (at < text.length && this.#isSpecial[text.charCodeAt(at)] === 0) at++;
    this.#at = at;
    return text.slice(start, at);
  }

  /** An escape sequence or a doubled quote. If the quote is also the escape character, it escapes only itself. */
  #readEscape(isQuoted: boolean): ByteString | undefined {
    const { enclosedBy, escapedBy } = this.#format;
    const first = this.#text[this.#at];
    const second = this.#text[this.#at + 1];
    if (second === undefined) return undefined;
    const isEscape = first === enclosedBy ? second === first && (isQuoted || first === escapedBy) : first === escapedBy;
    if (!isEscape) return undefined;
    this.#at += 2;
    return escapes[second] ?? second;
  }

  /** A quote closes its field only if a terminator follows. */
  #readEnd(isQuoted: boolean): FieldEnd | undefined {
    const { enclosedBy, fieldsTerminatedBy, linesTerminatedBy } = this.#format;
    const start = this.#at;
    if (isQuoted && start < this.#text.length && !this.#eat(enclosedBy)) return undefined;
    if (this.#at === this.#text.length) return "text";
    if (this.#eat(linesTerminatedBy)) return "line";
    if (this.#eat(fieldsTerminatedBy)) return "field";
    this.#at = start;
    return undefined;
  }

  /** `\N`, or the bare word NULL in a file that uses quotes. */
  #meansNull(value: ByteString, writtenLength: number, isQuoted: boolean): boolean {
    if (value === "N") return writtenLength > (isQuoted ? 2 : 1);
    return value === "NULL" && !isQuoted && this.#format.enclosedBy !== "";
  }

  #eat(mark: ByteString): boolean {
    if (!this.#text.startsWith(mark, this.#at)) return false;
    this.#at += mark.length;
    return true;
  }
}
