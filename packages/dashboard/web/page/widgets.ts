/** The building blocks of all views. A state is always a word; its colour only repeats it. */
import { type Content, type Tag, tag } from "./dom.ts";

export type Tone = "good" | "warn" | "bad";

const rowsShownMax = 200;

export const count = (value: number | string): string => Math.round(Number(value)).toLocaleString("en");
export const text = (...content: Content[]): Tag => tag("p", {}, content);
export const code = (content: string): Tag => tag("pre", {}, content);
export const row = (...content: Content[]): Tag => tag("div", { class: "row" }, content);
export const badge = (tone: Tone, word: string): Tag => tag("span", { class: `badge ${tone}` }, word);
export const list = (items: readonly Content[]): Tag =>
  tag(
    "ul",
    {},
    items.map((item) => tag("li", {}, item)),
  );
export const folded = (title: string, ...content: Content[]): Tag => tag("details", {}, tag("summary", {}, title), content);
export const button = (label: string, onClick: () => void, kind = ""): Tag => ({
  ...tag("button", { type: "button", class: kind }, label),
  onClick,
});

export const card = (title: string, beside: Content, ...content: Content[]): Tag =>
  tag("section", { "aria-label": title, "data-key": title }, row(tag("h2", {}, title), beside), content);

export const notice = (tone: Tone, what: string, next = ""): Tag =>
  tag("div", { class: `notice stack ${tone}` }, text(what), next !== "" && text(tag("strong", {}, "Next: "), next));

/** Splits a coded error into what happened and what to do. */
export function problem(message: string): Tag {
  const [what = "", next] = message.replace(/^\[code=(\d+):[^\]]*\], Message: /, "Error $1: ").split(", Workaround: ");
  return notice("bad", what, next);
}

/** Leaves out those that are false. */
export function facts(values: Readonly<Record<string, Content>>): Tag {
  return tag(
    "dl",
    {},
    Object.entries(values).map(([name, value]) => value !== false && tag("div", {}, tag("dt", {}, name), tag("dd", {}, value))),
  );
}

export function table(columns: readonly string[], rows: readonly (readonly Content[])[], whenEmpty = "None."): Tag {
  if (rows.length === 0) return text(whenEmpty);
  const head = tag(
    "tr",
    {},
    columns.map((column) => tag("th", { scope: "col" }, column)),
  );
  const line = (cells: readonly Content[]) =>
    tag(
      "tr",
      {},
      cells.map((cell, at) => tag("td", { "data-column": columns[at] }, cell)),
    );
  const cut = rows.length > rowsShownMax && tag("caption", {}, `The first ${rowsShownMax} of ${count(rows.length)}`);
  return tag("table", { class: "list" }, cut, tag("thead", {}, head), tag("tbody", {}, rows.slice(0, rowsShownMax).map(line)));
}

export const field = (label: string, name: string, attributes: Tag["attributes"] = {}): Tag =>
  tag("label", {}, label, tag("input", { name, required: true, autocomplete: "off", autocapitalize: "off", ...attributes }));

export const choice = (type: "checkbox" | "radio", label: string, name: string, value: string, checked = false): Tag =>
  tag("label", { class: "choice" }, tag("input", { type, name, value, checked }), label);

export const group = (legend: string, ...content: Content[]): Tag => tag("fieldset", {}, tag("legend", {}, legend), content);

export function duration(seconds: number): string {
  if (seconds < 1) return `${Math.round(seconds * 1000)} ms`;
  if (seconds < 120) return `${Number(seconds.toFixed(1))} s`;
  return seconds < 7200 ? `${Math.round(seconds / 60)} min` : `${(seconds / 3600).toFixed(1)} h`;
}

/** A name inside a command that the user may paste into a shell. */
export const shellWord = (word: string): string => (/^[\w./:-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`);
