/** dm_svc.conf: names for lists of servers, and how a client chooses among them. */
import { type Address, parseAddress } from "../config/address.ts";
import { type IgnorableKeys, type Ini, type IniEntry, IniSection, off, refuseUnread, sameName } from "../config/ini.ts";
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
  /** Such as `+08:00`; null for the server's. */
  readonly timeZone: string | null;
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
    timeZone: null,
  };
}

const ignorable: IgnorableKeys = {
  "LANGUAGE|COMPRESS|COMPRESS_MSG|CONNECT_TIMEOUT|CLUSTER": "harmless",
  "LOGIN_ENCRYPT|ENABLE_SSL|RW_SEPARATE": off,
  LOGIN_MODE: ["4", "0"],
  CHAR_CODE: ["PG_UTF8"],
};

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
  const checkMs = positive("CHECK_FREQ", 300_000);
  const zoneMinutes = settings.optionalInteger("TIME_ZONE", { min: -779, max: 840 });
  const service = {
    addresses,
    rounds: positive("SWITCH_TIMES", 1),
    roundPauseMs: positive("SWITCH_INTERVAL", 200),
    needsControlNode: settings.flag("LOGIN_DSC_CTRL", false),
    preferred: selector === 0 ? null : selector - 1,
    reconnects: reconnect !== 0,
    // First choices are spread evenly, so returning to them also restores the balance.
    returnCheckMs: reconnect >= 2 ? checkMs : null,
    timeZone: zoneMinutes === undefined ? null : offsetOf(zoneMinutes),
  };
  refuseUnread({ top: settings, sections: [] }, ignorable);
  return service;
}

function offsetOf(minutes: number): string {
  const parts = [Math.floor(Math.abs(minutes) / 60), Math.abs(minutes) % 60];
  return (minutes < 0 ? "-" : "+") + parts.map((part) => String(part).padStart(2, "0")).join(":");
}

/** The global settings, overridden by the service's own, without other services and the parentheses around values. */
function settingsOf({ file, top, sections }: Ini, name: string): IniSection {
  const settings = new IniSection(file, "", 1);
  const isService = ({ key, value }: IniEntry) =>
    /^\(?\s*[\w[][\w\s.:,%[\]-]*\)?$/.test(value) && (/[.:,]/.test(value) || sections.some((section) => sameName(section.name, key)));
  for (const section of [top, ...sections])
    for (const entry of section.entries)
      if (sameName(entry.key, name) || ((section === top || sameName(section.name, name)) && !isService(entry)))
        settings.entries.push({ ...entry, value: entry.value.replace(/^\(\s*(.*?)\s*\)$/, "$1") });
  return settings;
}
