/**
 * MariaDB may log a REPLACE as an update. In a partial row image, it then omits the columns that it reset to their defaults, just as an
 * UPDATE omits those that it kept. Only the statement that annotates the rows tells the two apart.
 */

/** What the columns that an update's after image lacks now hold. */
export type OmittedColumns = "unchanged" | "defaults" | "unknown";

const comments = /\/\*(?!M?!)[\s\S]*?\*\/|\/\*M?!\d*|\*\/|(?:--\s|#).*/.source;
const quotedText = /'(?:[^'\\]|\\.)*'/.source;
const name = /`(?:[^`]|``)+`|"(?:[^"]|"")+"|[\w$\u0080-\uffff]+/.source;
const prefix = /^\s*(?:SET\s+STATEMENT\s.*?\sFOR\s+)?(?:ANALYZE\s+(?:FORMAT\s*=\s*\w+\s+)?)?/.source;
const qualified = String.raw`(?:(${name})\s*\.\s*)?(${name})`;
/** A table that is being created has updates only from CREATE TABLE … REPLACE SELECT. */
const replacing = [
  /REPLACE(?:\s+(?:LOW_PRIORITY|DELAYED))?(?:\s+INTO)?/.source,
  /LOAD\s.*?\bREPLACE\s+INTO\s+TABLE/.source,
  /CREATE(?:\s+OR\s+REPLACE)?\s+TABLE(?:\s+IF\s+NOT\s+EXISTS)?/.source,
].join("|");
const replaceHead = new RegExp(String.raw`${prefix}(?:${replacing})\b\s*${qualified}`, "is");
const modifiers = /(?:\s+(?:LOW_PRIORITY|HIGH_PRIORITY|IGNORE|INTO)\b)*/.source;
const updateHead = new RegExp(String.raw`${prefix}(?:UPDATE\b${modifiers}(.*?)\bSET\b|INSERT${modifiers}\s*(${qualified}))`, "is");
/** Its alias, and the columns of a join's condition, are not the table. */
const tableReference = new RegExp(String.raw`(?:^|,|(?:\b|_)JOIN\b)[\s(]*${qualified}`, "gi");
const skipped = new RegExp(`(${name})|${quotedText}|${comments}`, "g");

interface Table {
  readonly schema: string;
  readonly table: string;
}

/** `namesakes`: the statement's other tables with that name. The log does not tell the session's database, nor whether case counts. */
export function omittedBy(statement: string | null, table: Table, namesakes: readonly Table[] = []): OmittedColumns {
  if (statement === null) return "unknown";
  const [, schema, replaced] = replaceHead.exec(bare(statement)) ?? [];
  const mayBeReplaced = (each: Table) =>
    replaced !== undefined && isSame(replaced, each.table) && (schema === undefined || isSame(schema, each.schema));
  // Rows of other tables come from its triggers.
  if (!mayBeReplaced(table)) return "unchanged";
  return namesakes.some(mayBeReplaced) ? "unknown" : "defaults";
}

export function namesakesOf(table: Table, written: Iterable<Table>): Table[] {
  const isOther = (each: Table) => each.schema !== table.schema || each.table !== table.table;
  return [...written].filter((each) => isOther(each) && each.table.toLowerCase() === table.table.toLowerCase());
}

/** Whether it is an UPDATE or INSERT of this table. Otherwise the rows come from a trigger, a function or a view, and maybe a REPLACE. */
export function updatesDirectly(statement: string, table: string): boolean {
  const [, updated, inserted] = updateHead.exec(bare(statement)) ?? [];
  return (updated ?? inserted ?? "").matchAll(tableReference).some(([, , written = ""]) => isSame(written, table));
}

const bare = (statement: string) => statement.replaceAll(skipped, (_, word?: string) => word ?? " ");

function isSame(written: string, logged: string): boolean {
  const [quote = ""] = /^[`"]/.exec(written) ?? [];
  const plain = quote === "" ? written : written.slice(1, -1).replaceAll(quote + quote, quote);
  return plain.toLowerCase() === logged.toLowerCase();
}

/** Whether one of the columns is in neither image. */
export function lacksColumns(before: Uint8Array, after: Uint8Array, count: number): boolean {
  for (let at = 0; at < before.length; at++) {
    const all = 0xff >> Math.max(0, 8 * (at + 1) - count);
    if ((((before[at] as number) | (after[at] as number)) & all) !== all) return true;
  }
  return false;
}
