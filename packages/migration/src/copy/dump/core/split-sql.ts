/** Statements out of a stream of bytes, and what is rewritten in an INSERT of a dump. Byte by byte, in linear time. */

const quotes = new Set([0x27, 0x22, 0x60]);

export class SqlSplitter {
  #pending: Buffer = Buffer.alloc(0);
  #scanned = 0;
  #quote = 0;
  #comment: "" | "block" | "line" = "";
  readonly #statementBytesMax: number;
  #consumed = 0;

  constructor(options: { readonly statementBytesMax: number }) {
    this.#statementBytesMax = options.statementBytesMax;
  }

  /** Statements that end in these bytes, without their `;`, and the offset just after each, counted from the first byte fed. */
  feed(bytes: Uint8Array): { readonly statement: Buffer; readonly endOffset: number }[] {
    const found: { statement: Buffer; endOffset: number }[] = [];
    const all = this.#pending.length === 0 ? Buffer.from(bytes) : Buffer.concat([this.#pending, bytes]);
    let start = 0;
    let at = this.#scanned;
    // The last two bytes wait for more: a backslash or a comment may begin there.
    for (; at < all.length - 1; at++) {
      const byte = all[at] as number;
      if (this.#comment === "block") {
        if (byte === 0x2a && all[at + 1] === 0x2f) {
          this.#comment = "";
          at++;
        }
      } else if (this.#comment === "line") {
        if (byte === 0x0a) this.#comment = "";
      } else if (this.#quote !== 0) {
        if (byte === 0x5c && this.#quote !== 0x60) at++;
        else if (byte === this.#quote) this.#quote = 0; // a doubled quote opens again at once
      } else if (quotes.has(byte)) this.#quote = byte;
      else if (byte === 0x2f && all[at + 1] === 0x2a) {
        this.#comment = "block";
        at++;
      } else if (byte === 0x23 || (byte === 0x2d && all[at + 1] === 0x2d)) this.#comment = "line";
      else if (byte === 0x3b) {
        found.push({ statement: all.subarray(start, at), endOffset: this.#consumed + at + 1 });
        start = at + 1;
      }
    }
    this.#pending = all.subarray(start);
    this.#scanned = at - start;
    this.#consumed += start;
    if (this.#pending.length > this.#statementBytesMax) throw new RangeError(`a statement is larger than ${this.#statementBytesMax} bytes`);
    return found;
  }

  /** Returns the remainder at the end of the input. */
  end(): { readonly statement: Buffer; readonly endOffset: number }[] {
    const found = this.feed(Buffer.from("\n\n"));
    const rest = this.#pending.toString("latin1").trim();
    if (this.#quote !== 0 || this.#comment === "block") throw new RangeError("the file ends in the middle of a statement");
    if (rest !== "" && !rest.startsWith("--")) throw new RangeError("the file's last statement is not terminated");
    return found;
  }
}

const insertHead =
  /^\s*(?:INSERT(?:\s+IGNORE)?|REPLACE)\s+INTO\s+(?:`(?:[^`]|``)+`\s*\.\s*)?(?:`(?:[^`]|``)+`|[\w$\x80-\xff]+)\s*(\((?:\s*(?:`(?:[^`]|``)+`|[\w$\x80-\xff]+)\s*,?)+\))?\s*VALUES\s*/i;

/**
 * An INSERT of a dump for another table: its head is replaced, and literals of further columns are put at the end of every row.
 * Null when the statement is not an INSERT. `statement` is a ByteString.
 */
export function rewriteInsert(
  statement: string,
  to: {
    readonly verb: string;
    readonly name: string;
    /** Quoted; for a statement without a column list, since the target's order may differ. */
    readonly names: readonly string[];
    readonly extraNames: readonly string[];
    readonly extraLiterals: readonly string[];
    /** Lower-case names of the columns that would take a string without a charset for their binary form. */
    readonly textColumns?: ReadonlySet<string>;
  },
): string | null {
  const head = insertHead.exec(statement);
  if (head === null) return null;
  const own = head[1] ?? `(${to.names.join(",")})`;
  const appended = (items: readonly string[]) => items.map((item) => `,${item}`).join("");
  const rows = statement.slice(head[0].length);
  const isText = namesIn(own).map((name) => to.textColumns?.has(name.toLowerCase()) === true);
  const values = to.extraNames.length > 0 || isText.includes(true) ? rewriteRows(rows, isText, appended(to.extraLiterals)) : rows;
  return `${to.verb} INTO ${to.name} ${own.slice(0, -1)}${appended(to.extraNames)}) VALUES ${values}`;
}

function rewriteRows(rows: string, isText: readonly boolean[], extra: string): string {
  const opensString = /\s*['"]/y;
  let out = "";
  let from = 0;
  const insert = (at: number, text: string) => {
    out += rows.slice(from, at) + text;
    from = at;
  };
  let depth = 0;
  let column = 0;
  let quote = "";
  for (let at = 0; at < rows.length; at++) {
    const character = rows[at] as string;
    if (quote !== "") {
      if (character === "\\" && quote !== "`") at++;
      else if (character === quote) quote = "";
    } else if (character === "'" || character === '"' || character === "`") quote = character;
    else if (character === ")" && --depth === 0) insert(at, extra);
    else if ((character === "(" && ++depth === 1) || (character === "," && depth === 1)) {
      column = character === "(" ? 0 : column + 1;
      opensString.lastIndex = at + 1;
      if (isText[column] === true && opensString.test(rows)) insert(at + 1, "_utf8mb4");
    }
  }
  return out + rows.slice(from);
}

const subjectHead =
  /^\s*(?:(?:INSERT(?:\s+IGNORE)?|REPLACE)\s+INTO|CREATE\s+(?:TABLE|DATABASE)(?:\s+\/\*!\d+ IF NOT EXISTS\s*\*\/|\s+IF NOT EXISTS)?)\s+(?:(?:`(?:[^`]|``)+`|[\w$\x80-\xff]+)\s*\.\s*)?(?:`((?:[^`]|``)+)`|([\w$\x80-\xff]+))/i;

/** The table or database that a statement creates or fills; null for other statements. Both are ByteStrings. */
export function subjectOf(statement: string): string | null {
  const [, quoted, bare] = subjectHead.exec(statement) ?? [];
  return quoted?.replaceAll("``", "`") ?? bare ?? null;
}

/** The names in an INSERT's column list; null if it has none. */
export function insertedColumns(statement: string): string[] | null {
  const list = insertHead.exec(statement)?.[1];
  return list === undefined ? null : namesIn(list);
}

function namesIn(list: string): string[] {
  return Array.from(list.matchAll(/`((?:[^`]|``)+)`|[\w$\x80-\xff]+/g), ([bare, quoted]) => quoted?.replaceAll("``", "`") ?? bare);
}

/** A comment that servers run stays. */
export function withoutLeadingComments(statement: string): string {
  const lead = /\s+|\/\*(?!!).*?\*\/|(?:--|#)[^\n]*/sy;
  let start = 0;
  while (lead.test(statement)) start = lead.lastIndex;
  return statement.slice(start);
}

const escapes: Readonly<Record<string, string>> = { "0": "\0", b: "\b", n: "\n", r: "\r", t: "\t", Z: "\x1a" };

/** The rows of an INSERT. A value is the bytes of its string or hexadecimal literal, or else its text. */
export function* insertedRows(statement: string): Generator<(string | null)[]> {
  let row: (string | null)[] = [];
  let quoted: string | null = null;
  let valueStart = 0;
  let depth = 0;
  for (let at = insertHead.exec(statement)?.[0].length ?? statement.length; at < statement.length; at++) {
    const character = statement[at];
    if (character === "'" || character === '"') {
      quoted ??= "";
      if (statement[at - 1] === character) quoted += character; // a doubled quote
      const start = ++at;
      while (at < statement.length && statement[at] !== character) at += statement[at] === "\\" ? 2 : 1;
      quoted += statement.slice(start, at).replaceAll(/\\(.)/gs, (_, letter: string) => escapes[letter] ?? letter);
    } else if (character === "(" && ++depth === 1) valueStart = at + 1;
    else if (depth === 1 && (character === "," || character === ")")) {
      const text = statement.slice(valueStart, at).trim();
      const digits = /^(?:0x|x')([\da-f]*)'?$/i.exec(text)?.[1];
      if (digits !== undefined) quoted = Buffer.from(digits, "hex").toString("latin1");
      row.push(quoted ?? (/^NULL$/i.test(text) ? null : text));
      quoted = null;
      valueStart = at + 1;
    }
    if (character !== ")" || --depth > 0) continue;
    yield row;
    row = [];
  }
}
