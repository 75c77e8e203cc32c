/** Launcher of dmctl. */
import { nodeWorld, terminalOf } from "@skein/base";
import { runDmctl } from "../packages/migration/src/control/dmctl.ts";
import { versionText } from "../packages/migration/src/version.ts";

// This overwrites the arguments in the process list, where other users could read the password.
if (process.argv.includes("encrypt")) process.title = "dmctl encrypt";

// This replaces the arguments in the process list, where every user of the machine could read the password.
if (process.argv.includes("encrypt")) process.title = "dmctl encrypt";

const stop = new AbortController();
process.once("SIGINT", () => stop.abort(new DOMException("interrupted", "AbortError")));
process.once("SIGTERM", () => stop.abort(new DOMException("terminated", "AbortError")));
process.exitCode = await runDmctl(nodeWorld(), {
  argv: process.argv.slice(2),
  io: terminalOf(process),
  get versionText() {
    return versionText();
  },
  signal: stop.signal,
});
