/** Ansible inventories in INI form. */
import { topologyErrors } from "../errors/topology-errors.ts";
import type { Texts } from "../topology/types.ts";

export interface InventoryHost {
  readonly alias: string;
  /** Its own, then its groups', then those of `all`. */
  readonly vars: Texts;
}

export interface Inventory {
  readonly file: string;
  readonly vars: Texts;
  /** With the hosts of their child groups. */
  readonly groups: ReadonlyMap<string, readonly InventoryHost[]>;
}

interface Group {
  readonly hosts: string[];
  readonly children: string[];
  readonly vars: Record<string, string>;
}

export function parseInventory(text: string, file: string): Inventory {
  const groups = new Map<string, Group>();
  const hostVars = new Map<string, Texts>();
  let [name, part] = ["ungrouped", "hosts"];
  for (const [index, raw] of text.split("\n").entries()) {
    const line = raw.trim();
    if (/^([#;]|$)/.test(line)) continue;
    const refuse = (problem: string): never => {
      throw topologyErrors.ansible([`${file}:${index + 1}`, problem]);
    };
    const header = /^\[([^\s:\]]+)(?::(vars|children))?\]\s*([#;].*)?$/.exec(line);
    if (header !== null) [name, part] = [header[1] as string, header[2] ?? "hosts"];
    const group = groups.get(name) ?? { hosts: [], children: [], vars: {} };
    groups.set(name, group);
    if (header !== null) continue;
    if (part === "vars") {
      const [, key = refuse("expected key = value"), value = ""] = /^(\w+)\s*=\s*(.*)$/.exec(line) ?? [];
      group.vars[key] = /^(["'])(.*?)\1\s*(#.*)?$/.exec(value)?.[2] ?? value.replace(/\s+#.*/, "");
      continue;
    }
    const [first = "", ...assignments] = wordsOf(line);
    const [, alias = refuse(`"${first}" is not a plain name; list each host on its own line`), port] =
      /^([\w.-]+)(?::(\d+))?$/.exec(first) ?? [];
    const own = assignments.map((word) => /^(\w+)=(.*)$/.exec(word)?.slice(1) ?? refuse("expected key=value after the host"));
    (part === "children" ? group.children : group.hosts).push(alias);
    hostVars.set(alias, { ...hostVars.get(alias), ...(port && { ansible_port: port }), ...Object.fromEntries(own) });
  }
  return resolve(file, groups, hostVars);
}

/** `remote_port` in the `[defaults]` of an ansible.cfg. */
export function remotePortOf(config: string): string | undefined {
  const defaults = config.split(/^(?=\[)/m).find((section) => section.startsWith("[defaults]"));
  return /^remote_port\s*[=:]\s*(\d+)/m.exec(defaults ?? "")?.[1];
}

/** The words before a comment, without their quotes. */
export function wordsOf(line: string): string[] {
  const words: string[] = line.match(/(?:"[^"]*"|'[^']*'|\S)+/g) ?? [];
  const comment = words.findIndex((word) => /^[#;]/.test(word));
  return words.slice(0, comment < 0 ? undefined : comment).map((word) => word.replaceAll(/"([^"]*)"|'([^']*)'/g, "$1$2"));
}

function resolve(file: string, groups: ReadonlyMap<string, Group>, hostVars: ReadonlyMap<string, Texts>): Inventory {
  const expanded = [...groups].map(([name, { vars }]) => {
    const family = new Set([name]);
    for (const member of family) for (const child of groups.get(member)?.children ?? []) family.add(child);
    return { name, vars, familySize: family.size, aliases: new Set([...family].flatMap((member) => groups.get(member)?.hosts ?? [])) };
  });
  const parentsFirst = expanded.filter(({ name }) => name !== "all").sort((a, b) => b.familySize - a.familySize);
  const vars = groups.get("all")?.vars ?? {};
  const hostOf = (alias: string): InventoryHost => {
    const inherited = parentsFirst.filter(({ aliases }) => aliases.has(alias)).map((group) => group.vars);
    return { alias, vars: Object.assign({}, vars, ...inherited, hostVars.get(alias)) as Texts };
  };
  return { file, vars, groups: new Map(expanded.map(({ name, aliases }) => [name, [...aliases].map(hostOf)])) };
}
