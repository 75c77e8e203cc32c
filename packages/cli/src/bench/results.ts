import { join } from "node:path";
import type { World } from "@skein/base";

/** Returns the file's path within the checkout. */
export async function saveResult(world: World, checkout: string, benchmark: string, startedMs: number, result: object): Promise<string> {
  const time = new Date(startedMs).toISOString();
  const path = `bench/results/${benchmark}-${time.replaceAll(":", "-").slice(0, 19)}.json`;
  await world.disk.makeFolder(join(checkout, "bench/results"));
  await world.disk.writeFileAtomic(join(checkout, path), `${JSON.stringify({ benchmark, time, ...result }, null, 2)}\n`, { mode: 0o644 });
  return path;
}
