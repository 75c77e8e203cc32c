/** `skein dashboard`, `tiup dm dashboard` and `tiup cluster dashboard`. */
import { once } from "node:events";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { World } from "@skein/base";
import type { Environment } from "../home/home.ts";
import type { ProxyOptions } from "./dashboard-proxy.ts";

interface Session {
  readonly env: Environment;
  readonly signal: AbortSignal;
  readonly print: (line: string) => void;
}

/** Serves until the signal aborts. */
export async function showDashboard(world: World, options: ProxyOptions, { env, signal, print }: Session): Promise<void> {
  // Loaded on demand, to keep the start of other commands fast.
  const { startDashboardProxy } = await import("./dashboard-proxy.ts");
  await using running = new AsyncDisposableStack();
  const { link } = running.use(await startDashboardProxy(world, options));
  print(`Open this link, which works once. The page stays available until Ctrl-C.\n${link}`);
  const browser = env["BROWSER"] || (env["DISPLAY"] || env["WAYLAND_DISPLAY"] ? "xdg-open" : "");
  if (browser !== "") {
    // As an argument, the link would be in the process list, where another user could take it first.
    const file = join(tmpdir(), `skein-dashboard-${Buffer.from(world.random.bytes(8)).toString("hex")}.html`);
    await world.disk.writeFileAtomic(file, `<meta http-equiv="refresh" content="0;url=${link}">\n`, { mode: 0o600 });
    running.defer(() => world.disk.remove(file));
    world.processes
      .spawn(browser, [file], { detached: true, outputFile: "/dev/null" })
      .exited.catch(() => print(`Cannot start ${browser}.`));
  }
  if (!signal.aborted) await once(signal, "abort");
}
