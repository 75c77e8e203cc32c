/** The grammar of all configuration files. Names ignore letter case; sections and keys may repeat, and their order counts. */
import { nearestWord } from "@skein/base";
import { type DscError, errors } from "../errors.ts";
import { type Text, text } from "../text.ts";

export interface Ini {
  readonly file: string;
  /** The keys before the first section. */
  readonly top: IniSection;
  readonly sections: readonly IniSection[];
}

export interface IniEntry {
  /** In upper case. */
  readonly key: string;
  readonly value: string;
  readonly line: number;
}

export interface IntegerRange {
  readonly min: number;
  readonly max: number;
  /** Without one, the key is required. */
  readonly default?: number;
}

/**
 * The keys of DM that a file may have although nothing reads them, by a pattern for their names. Each is harmless with any value,
 * or with the listed ones, which ask for nothing but what Skein does anyway.
 */
export type IgnorableKeys = Readonly<Record<string, "harmless" | readonly string[]>>;

export const off: readonly string[] = ["0", "N"];

type Warn = (warning: Text) => void;

export const portRange = { min: 1024, max: 65534 } as const;
export const nodeCountMax = 8;

export function parseIni(content: string, file: string, warn?: Warn): Ini {
  const sections: IniSection[] = [];
  const top = new IniSection(file, "", 1, warn);
  const lines = content.split(/\r\n?|\n/);
  for (const [index, raw] of lines.entries()) {
    const line = raw.replace(/^\s*\/\/.*|(^|\s)#.*/s, "").trim();
    if (line === "") continue;
    const place = `${file}:${index + 1}`;
    const [, name] = /^\[([^\]]+)\](?:#.*)?$/.exec(line) ?? [];
    const [, key, value = ""] = /^([^\s=[]+)\s*=\s*(.*)$/.exec(line) ?? [];
    if (name !== undefined) sections.push(new IniSection(file, name.trim(), index + 1, warn));
    else if (key !== undefined) (sections.at(-1) ?? top).entries.push({ key: key.toUpperCase(), value, line: index + 1 });
    else throw errors.badIni(place, text("expected KEY = VALUE or [SECTION]", "应为 KEY = VALUE 或 [SECTION]"));
  }
  return { file, top, sections };
}

/** Call it once the file has been read. Any key that nobody has asked for is an error, unless it is ignorable or has no value. */
export function refuseUnread({ top, sections }: Pick<Ini, "top" | "sections">, ignorable: IgnorableKeys): void {
  for (const section of [top, ...sections])
    for (const entry of section.entries) {
      if (entry.value === "" || section.asked.has(entry.key)) continue;
      const [, values] = Object.entries(ignorable).find(([names]) => new RegExp(`^(${names})$`).test(entry.key)) ?? [];
      if (values === "harmless" || values?.some((value) => sameName(value, entry.value.replace(/#.*/, "")))) continue;
      const elsewhere = (section === top ? sections : [top]).some(({ asked }) => asked.has(entry.key));
      throw section.problem(entry.key, whyRefused(entry.key, section, values, elsewhere), entry.value);
    }
}

function whyRefused(key: string, { name, asked }: IniSection, values: readonly string[] | undefined, isMisplaced: boolean): Text {
  if (values !== undefined)
    return text(
      `is supported only with the value ${values[0]}; set that, or remove the line`,
      `仅支持取值 ${values[0]}；请改为该值或删除此行`,
    );
  if (isMisplaced)
    return name === ""
      ? text("belongs in a section; move it there", "应位于节中，请将它移到节中")
      : text("belongs above the first section; move it there", "应位于第一个节之前，请将它移过去");
  const meant = nearestWord(key, asked, 2) ?? [...asked].find((each) => each === key.replace(/_?\d+$/, ""));
  return meant === undefined
    ? text("is not supported here; remove the line", "在此处不受支持，请删除此行")
    : text(`is not supported; did you mean ${meant}?`, `不受支持，是否应为 ${meant}？`);
}

export function sameName(a: string, b: string): boolean {
  return a.toUpperCase() === b.toUpperCase();
}

/** Keys are asked for in upper case. Of a repeated key the last value counts, and an empty value counts as none. */
export class IniSection {
  readonly file: string;
  /** As written. */
  readonly name: string;
  readonly line: number;
  readonly entries: IniEntry[] = [];
  /** The keys that have been asked for. */
  readonly asked = new Set<string>();
  readonly #warn: Warn | undefined;

  constructor(file: string, name: string, line: number, warn?: Warn) {
    this.#warn = warn;
    this.file = file;
    this.name = name;
    this.line = line;
  }

  all(key: string): string[] {
    this.asked.add(key);
    return this.entries.filter((entry) => entry.key === key).map((entry) => entry.value);
  }

  optional(key: string): string | undefined {
    const last = this.entries.findLast((entry) => entry.key === key);
    if (last !== undefined && !this.asked.has(key))
      for (const { line } of this.entries.filter((each) => each.key === key && each.value !== last.value))
        this.#warn?.(
          text(
            `warning: ${this.file}:${line}: ${key} is ignored; line ${last.line} sets it again`,
            `警告：${this.file}:${line}：${key} 已被忽略，第 ${last.line} 行再次设置了它`,
          ),
        );
    this.asked.add(key);
    return last?.value || undefined;
  }

  required(key: string): string {
    const value = this.optional(key);
    if (value === undefined) throw this.problem(key, text("is missing", "未配置"));
    return value;
  }

  integer(key: string, range: IntegerRange): number {
    return this.optionalInteger(key, range) ?? range.default ?? this.#integerOf(key, this.required(key), range);
  }

  optionalInteger(key: string, range: IntegerRange): number | undefined {
    const value = this.optional(key);
    return value === undefined ? undefined : this.#integerOf(key, value, range);
  }

  /** `0` or `1` */
  flag(key: string, byDefault: boolean): boolean {
    return this.integer(key, { min: 0, max: 1, default: Number(byDefault) }) === 1;
  }

  /** `{0,1,2}` */
  array(key: string, range: IntegerRange): number[] | undefined {
    const value = this.optional(key);
    if (value === undefined) return undefined;
    const items = /^\{(.*)\}$/.exec(value)?.[1]?.trim();
    if (items === undefined) throw this.problem(key, text("must look like {0,1,2}", "格式应为 {0,1,2}"));
    return items === "" ? [] : items.split(",").map((item) => this.#integerOf(key, item.trim(), range));
  }

  /** The name of a group or an instance. */
  identifier(key: string): string {
    const value = this.required(key);
    if (!isIdentifier(value)) throw this.problem(key, identifierRule);
    return value;
  }

  /** A name or an IP address. */
  host(key: string): string {
    const value = this.required(key);
    const parts = value.split(".");
    const isBadAddress = /^[\d.]+$/.test(value) && (parts.length !== 4 || parts.some((part) => part === "" || Number(part) > 255));
    if (isBadAddress || /[\s,/]|^[^:]*:[^:]*$/.test(value))
      throw this.problem(key, text("must be a host name or an IP address, without a port", "必须是主机名或 IP 地址，且不带端口"));
    return value;
  }

  /** A path on this host. */
  path(key: string): string {
    const value = this.required(key);
    if (!value.startsWith("/")) throw this.problem(key, text("must be an absolute local path", "必须是本地绝对路径"));
    return value;
  }

  /** Up to eight paths, separated by commas. */
  paths(key: string): string[] {
    const paths = this.required(key).split(/\s*,\s*/);
    if (paths.length > 8 || !paths.every((path) => path.startsWith("/")))
      throw this.problem(key, text("must list one to eight absolute paths", "必须是 1 到 8 个绝对路径"));
    return paths;
  }

  /** An error that names the file, the line and the key; `what` continues the sentence. `value` chooses among repeated keys. */
  problem(key: string, what: Text, value?: string): DscError {
    const subject = this.name === "" ? key : `[${this.name}] ${key}`;
    return errors.badIni(this.#placeOf(key, value), text(`${subject} ${what.en}`, `${subject} ${what.zh}`));
  }

  #placeOf(key: string, value?: string): string {
    const entry = this.entries.findLast((each) => each.key === key && (value === undefined || each.value === value));
    return `${this.file}:${entry?.line ?? this.line}`;
  }

  #integerOf(key: string, value: string, { min, max }: IntegerRange): number {
    const number = Number(/^(-?\d+)(?:#.*)?$/.exec(value)?.[1]);
    if (!(number >= min && number <= max)) throw errors.badInteger(this.#placeOf(key), key, value, `${min}..${max}`);
    return number;
  }
}

export const identifierRule = text(
  "must be up to 16 bytes of letters, digits, _, $ or -",
  "只能包含字母、数字、_、$ 或 -，且不超过 16 字节",
);

export function isIdentifier(name: string): boolean {
  return /^[\p{L}\d_$-]+$/u.test(name) && new TextEncoder().encode(name).length <= 16;
}
