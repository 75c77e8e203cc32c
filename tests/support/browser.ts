/** The machine's Chromium, which reaches only 127.0.0.1. */
import { nodeWorld } from "@skein/base";
import { findProgram, serverErrors } from "@skein/servers";
import { type Browser, chromium } from "playwright-core";

export async function launchBrowser(): Promise<Browser> {
  const program = await findProgram(nodeWorld(), "chromium");
  if (program === null)
    throw serverErrors.programMissing(["chromium"]).with({ workaround: "Run `./skein test --long`, which installs it." });
  return chromium.launch({
    executablePath: program.command,
    args: ["--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1", "--no-proxy-server"],
  });
}
