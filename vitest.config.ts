import { existsSync, statfsSync } from "node:fs";
import { freemem } from "node:os";
import { defineConfig } from "vitest/config";
import { isLong } from "./packages/sim/src/seeds.ts";

const memoryFolder = "/dev/shm";
const spareBytesMin = 8 * 2 ** 30;

/** MySQL and MariaDB sync several files for each DDL, which takes a third of their tests' time. Skein's own servers stay on the disk. */
function databaseFolder(): string {
  if (isLong || !existsSync(memoryFolder)) return "";
  const { bavail, bsize } = statfsSync(memoryFolder);
  return Math.min(bavail * bsize, freemem()) >= spareBytesMin ? memoryFolder : "";
}

/** One project per kind of test; the file name says which: `x.test.ts`, `x.simulation.test.ts`, `x.integration.test.ts`, `x.e2e.test.ts`. */
const kind = (name: string, include: string[], exclude: string[], timeoutMs: number) => ({
  test: {
    name,
    include,
    exclude: ["**/node_modules/**", ...exclude],
    testTimeout: timeoutMs,
    hookTimeout: timeoutMs,
    // The default of one second is shorter than an election, or than a pause of a busy machine.
    expect: { poll: { timeout: 30_000 } },
    env: { SKEIN_DATABASE_FOLDER: process.env["SKEIN_DATABASE_FOLDER"] ?? databaseFolder() },
    pool: "forks" as const,
    // Node imports the files itself, as in production. Vite's runner turns each use of an import into a getter, which is slower.
    experimental: { viteModuleRunner: false, nodeLoader: false },
    // Pure tests share their processes: importing the packages anew for each file takes longer than most of the tests.
    isolate: name !== "unit" && name !== "simulation",
  },
});

export default defineConfig({
  test: {
    projects: [
      kind(
        "unit",
        ["packages/**/*.test.ts", "tests/**/*.test.ts"],
        ["**/*.simulation.test.ts", "**/*.integration.test.ts", "**/*.e2e.test.ts"],
        60_000,
      ),
      kind("simulation", ["{packages,tests}/**/*.simulation.test.ts"], [], 120_000),
      kind("integration", ["{packages,tests}/**/*.integration.test.ts"], [], 180_000),
      kind("e2e", ["{packages,tests}/**/*.e2e.test.ts"], ["tests/clients/**", ...(isLong ? [] : ["**/*.long.e2e.test.ts"])], 600_000),
      // programs of other languages, which have to be built first
      kind("clients", ["tests/clients/**/*.e2e.test.ts"], [], 600_000),
    ],
  },
});
