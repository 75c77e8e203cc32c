/** dm_svc.conf: names for lists of servers, and how a client chooses among them. */
import { type Address, parseAddress } from "../config/address.ts";
import { type Ini, IniSection, sameName } from "../config/ini.ts";
import { text } from "../text.ts";

export const defaultPort = 5236;

export interface Service {
  readonly addresses: readonly Address[];
  /** How often the whole list is tried. */
  readonly rounds: number;
  readonly roundPauseMs: number;
  readonly needsControlNode: boolean;
  /** The index of the address to try first; null spreads clients evenly. */
  readonly preferred: number | null;
  readonly reconnects: boolean;
  /** How often to try going back to the first choice; null for never. */
  readonly returnCheckMs: number | null;
}

export function singleServer(address: Address): Service {
  return {
    addresses: [address],
    rounds: 1,
    roundPauseMs: 0,
    needsControlNode: false,
    preferred: 0,
    reconnects: false,
    returnCheckMs: null,
  };
}

export function serviceOf(ini: Ini, name: string): Service | undefined {
  const settings = settingsOf(ini, name);
  const key = name.toUpperCase();
  const written = settings.optional(key);
  if (written === undefined) return undefined;
  const addresses = written.split(",").map((item) => {
    const address = parseAddress(item, defaultPort);
    if (address === null) throw settings.problem(key, text("must look like (IP:PORT,IP:PORT)", "格式应为 (IP:PORT,IP:PORT)"));
    return address;
  });
  const positive = (setting: string, byDefault: number) => settings.integer(setting, { min: 1, max: 2 ** 31 - 1, default: byDefault });
  const selector = settings.integer("EP_SELECTOR", { min: 0, max: addresses.length, default: 0 });
  const reconnect = settings.integer("AUTO_RECONNECT", { min: 0, max: 7, default: 1 });
  return {
    addresses,
    rounds: positive("SWITCH_TIMES", 1),
    roundPauseMs: positive("SWITCH_INTERVAL", 200),
    needsControlNode: settings.flag("LOGIN_DSC_CTRL", false),
    preferred: selector === 0 ? null : selector - 1,
    reconnects: reconnect !== 0,
    // First choices are spread evenly, so returning to them also restores the balance.
    returnCheckMs: reconnect >= 2 ? positive("CHECK_FREQ", 300_000) : null,
  };
}

/** The global settings, overridden by the service's own, without the parentheses around values. */
function settingsOf({ file, top, sections }: Ini, name: string): IniSection {
  const settings = new IniSection(file, "", 1);
  for (const section of [top, ...sections])
    for (const entry of section.entries)
      if (section === top || sameName(section.name, name) || sameName(entry.key, name))
        settings.entries.push({ ...entry, value: entry.value.replace(/^\(\s*(.*?)\s*\)$/, "$1") });
  return settings;
}
