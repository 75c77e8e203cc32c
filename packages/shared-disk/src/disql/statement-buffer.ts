/** Collects lines until a `;` outside quotes and comments ends a statement. */
export class StatementBuffer {
  #text = "";
  /** What ends the quote or comment that the last line left open. */
  #closer: string | null = null;

  get isEmpty(): boolean {
    return this.#text === "" && this.#closer === null;
  }

  /** Returns the statements that this line completes. */
  add(line: string): string[] {
    const complete: string[] = [];
    let start = 0;
    let end = line.length;
    for (let at = 0; at < end; at++) {
      const sign = line.charAt(at);
      if (this.#closer !== null) at = this.#stepInside(line, at, this.#closer);
      else if ("'\"`".includes(sign)) this.#closer = sign;
      else if (sign === "#" || (line.startsWith("--", at) && line.charAt(at + 2).trim() === "")) end = at;
      else if (line.startsWith("/*", at)) {
        this.#closer = "*/";
        at++;
      } else if (sign === ";") {
        this.#text += line.slice(start, at);
        complete.push(...this.flush());
        start = at + 1;
      }
    }
    const rest = line.slice(start, end);
    if (!this.isEmpty || rest.trim() !== "") this.#text += `${rest}\n`;
    if (this.#closer === null && line.includes("*/")) this.#text = withoutLeadingComments(this.#text);
    return complete;
  }

  /** Takes what has been collected as a statement, if there is anything. */
  flush(): string[] {
    const statement = withoutLeadingComments(this.#text).trimEnd();
    this.#text = "";
    this.#closer = null;
    return statement === "" ? [] : [statement];
  }

  /** Returns the position of the last character used. */
  #stepInside(line: string, at: number, closer: string): number {
    if (line[at] === "\\" && "'\"".includes(closer)) return at + 1;
    if (!line.startsWith(closer, at)) return at;
    this.#closer = null;
    return at + closer.length - 1;
  }
}

/** The server runs what is in `/*!` comments, so those stay. */
const withoutLeadingComments = (text: string) => text.replace(/^(?:\s|\/\*(?!!).*?\*\/)+/s, "");
