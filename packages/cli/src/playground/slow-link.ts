/**
 * A link with latency between two bridges. It runs in user space, because many kernels lack netem.
 *
 *   bridge ── tap ── vde_switch ── wirefilter ── tap ── bridge
 */
import { join } from "node:path";
import type { World } from "@skein/base";
import { endsWithUs, findProgram } from "@skein/servers";

export interface SlowLink extends AsyncDisposable {
  /** Drops all packets; connections stay open. */
  cut(): Promise<void>;
  restore(): Promise<void>;
}

export interface SlowLinkOptions {
  readonly roundTripMs: number;
  /** For the socket between the two programs. */
  readonly folder: string;
}

const startTimeoutMs = 10_000;

/** Null when the programs are installed, else what is missing. */
export async function whyNoSlowLink(world: World): Promise<string | null> {
  for (const name of ["vde_switch", "wirefilter"])
    if ((await findProgram(world, name)) === null) return `${name} is not installed (Debian packages vde-switch and vde-wirefilter)`;
  return (await world.disk.stat("/dev/net/tun")) === null ? "/dev/net/tun does not exist" : null;
}

export async function openSlowLink(
  world: World,
  ip: (...args: readonly string[]) => Promise<void>,
  [near, far]: readonly [string, string],
  { roundTripMs, folder }: SlowLinkOptions,
): Promise<SlowLink> {
  await using stack = new AsyncDisposableStack();
  const socket = join(folder, "link");
  const priority = await realTimePrefix(world);
  // Each program creates its tap device, which disappears when the program ends.
  const plug = async (bridge: string, program: string, args: readonly string[]) => {
    const [command = program, ...rest] = [...priority, program, ...args];
    const line = await endsWithUs(world, { command, args: rest, basedir: null });
    const child = world.processes.spawn(line.command, line.args);
    child.stdout?.resume();
    child.stderr?.resume();
    stack.defer(async () => {
      child.kill("SIGKILL");
      await child.exited;
    });
    const endMs = world.clock.monotonicMs() + startTimeoutMs;
    for (const path of [`/sys/class/net/${bridge}t`, join(socket, "ctl")])
      while ((await world.disk.stat(path)) === null) {
        if (world.clock.monotonicMs() > endMs) throw new Error(`${program} did not create ${path}`);
        await world.clock.sleep(10);
      }
    await ip("link", "set", `${bridge}t`, "master", bridge, "up");
  };
  await plug(near, "vde_switch", ["--hub", "--tap", `${near}t`, "--sock", socket]);
  await plug(far, "wirefilter", ["-v", `${socket}:tap://${far}t`, "-d", String(roundTripMs / 2)]);
  const owned = stack.move();
  return {
    cut: () => ip("link", "set", `${far}t`, "nomaster"),
    restore: () => ip("link", "set", `${far}t`, "master", far),
    [Symbol.asyncDispose]: () => owned.disposeAsync(),
  };
}

/** A wire does not wait for a core. At normal priority, busy servers stretch a round trip of 2 ms to anything from 3 to 8 ms. */
async function realTimePrefix(world: World): Promise<readonly string[]> {
  if ((await findProgram(world, "chrt")) === null) return [];
  const { code } = await world.processes.run("chrt", ["--fifo", "1", "true"]);
  return code === 0 ? ["chrt", "--fifo", "1"] : [];
}
