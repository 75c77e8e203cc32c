/**
 * Preloaded into a server: shifts its wall clock by the milliseconds in a file, as if somebody had set it.
 * The monotonic clock and timers are unaffected, as when a real clock is set.
 */
import { readFileSync, watchFile } from "node:fs";

const file = process.env["SKEIN_CLOCK_FILE"] ?? "";
const lookMs = 50;
const RealDate = Date;
let offsetMs = 0;

function look(): void {
  try {
    offsetMs = Number(readFileSync(file, "utf8"));
  } catch {
    offsetMs = 0; // it was never set
  }
}

const now = () => RealDate.now() + offsetMs;
globalThis.Date = new Proxy(RealDate, {
  construct: (target, args: []) => (args.length === 0 ? new target(now()) : new target(...args)),
  apply: () => new RealDate(now()).toString(),
  get: (target, key) => (key === "now" ? now : (Reflect.get(target, key) as unknown)),
});
look();
watchFile(file, { interval: lookMs, persistent: false }, look);
