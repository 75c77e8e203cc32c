/**
 * Keeps the cores awake. An idle virtual core yields to its host, and waking it costs more than a message does, so a round trip would
 * measure the machine instead of the processes. A low-priority process on each core prevents that, and takes a hundredth of the CPU from
 * other work. (At the scheduler's idle priority, the core would still need waking.)
 */
import { availableParallelism } from "node:os";
import type { World } from "@skein/base";

export async function withCoresAwake<T>(world: World, run: () => Promise<T>): Promise<T> {
  const spinners = Array.from({ length: availableParallelism() }, () =>
    world.processes.spawn("nice", ["-n", "19", process.execPath, "-e", "for (;;);"]),
  );
  try {
    return await run();
  } finally {
    for (const each of spinners) each.kill("SIGKILL");
    await Promise.all(spinners.map(({ exited }) => exited));
  }
}
