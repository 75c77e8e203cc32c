/** The load of `bench/peers/kvload`: built once into the cache, and run against a store. */
import { join } from "node:path";
import type { World } from "@skein/base";
import { checkoutFolder } from "@skein/servers";

export interface LoadOptions {
  readonly kind: "etcd" | "tikv";
  /** `127.0.0.1:2379` */
  readonly endpoints: readonly string[];
  /** `txn` is a compare-and-put; etcd only. */
  readonly op: "put" | "get" | "txn";
  readonly clients: number;
  readonly seconds: number;
  readonly valueBytes: number;
  readonly keys: number;
}

const cache = join(checkoutFolder, ".cache", "clients");
const program = join(cache, "bin", "kvload");
const goVersionMin = "1.27";

/** The keys that the program uses. */
export const loadKey = (index: number) => Buffer.from(`load/${String(index).padStart(8, "0")}`);

/** Null when it is built; else why it cannot be. */
export async function buildLoad(world: World): Promise<string | null> {
  // The PATH comes first: a distribution's Go is often too old.
  const found = await world.processes.run("sh", ["-c", 'PATH="$PATH:/usr/local/go/bin"; command -v go']);
  const command = found.code === 0 ? found.stdout.trim() : null;
  if (command === null) return `Go ${goVersionMin} or newer is not installed (go)`;
  const version = /\d+(\.\d+)*/.exec((await world.processes.run(command, ["version"])).stdout)?.[0] ?? "0";
  if (version.localeCompare(goVersionMin, "en", { numeric: true }) < 0) {
    return `Go ${goVersionMin} or newer is not installed (go is ${version})`;
  }
  const { code, stdout, stderr } = await world.processes.run(command, ["build", "-mod=readonly", "-o", program, "."], {
    cwd: join(checkoutFolder, "bench", "peers", "kvload"),
    env: { GOCACHE: join(cache, "go-cache"), GOMODCACHE: join(cache, "go-modules"), GOTOOLCHAIN: "local" },
  });
  return code === 0 ? null : `kvload could not be built: ${stdout}${stderr}`;
}

export async function runLoad(
  world: World,
  options: LoadOptions,
  signal: AbortSignal,
): Promise<{ readonly perSecond: number; readonly p50us: number; readonly p99us: number }> {
  const { kind, endpoints, op, clients, seconds, valueBytes, keys } = options;
  const stdout = await run(
    world,
    [
      ["-kind", kind],
      ["-endpoints", endpoints.join()],
      ["-op", op],
      ["-clients", String(clients)],
      ["-seconds", String(seconds)],
      ["-value", String(valueBytes)],
      ["-keys", String(keys)],
    ].flat(),
    signal,
  );
  return JSON.parse(stdout) as { perSecond: number; p50us: number; p99us: number };
}

/** One put by a client that has just started. */
export async function putOnce(world: World, endpoints: readonly string[], signal: AbortSignal): Promise<void> {
  await run(world, ["-kind", "tikv", "-endpoints", endpoints.join(), "-op", "once"], signal);
}

async function run(world: World, args: readonly string[], signal: AbortSignal): Promise<string> {
  const { code, stdout, stderr } = await world.processes.run(program, args, { signal });
  if (code !== 0) throw new Error(`kvload exited with code ${code}: ${stderr.slice(-2000)}`);
  return stdout;
}
