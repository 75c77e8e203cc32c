/** Programs that use the MySQL drivers of other languages. The drivers are installed into the cache on first use. */
import { join } from "node:path";
import { nodeWorld } from "@skein/base";
import { serverErrors } from "@skein/servers";
import { expect } from "vitest";
import {
  build,
  type ClientProgram,
  fetchArchives,
  inCache,
  once,
  recentToolchain,
  runClient,
  toolchain,
} from "../../clients/stock-client.ts";
import { serve } from "./served.ts";

const world = nodeWorld();
const source = (path: string) => join(import.meta.dirname, path);

export async function pythonProgram(script: string, requirementsFile: string): Promise<ClientProgram> {
  const python = await recentToolchain(world, "python3");
  const requirements = source(`python/${requirementsFile}`);
  const target = inCache(`sql-${script}`);
  await once(world, `sql-${script}`, requirements, async () => {
    await world.disk.remove(target, { recursive: true });
    const install = ["-m", "pip", "install", "-q", "--no-deps", "--no-compile", "--target", target, "-r", requirements];
    const { code, stderr } = await world.processes.run(python, install);
    if (code !== 0) throw serverErrors.programMissing([`the packages in ${requirements} (${stderr.trim().split("\n").at(-1)})`]);
  });
  return { command: "env", args: [`PYTHONPATH=${target}`, python, "-B", source(`python/${script}.py`)] };
}

export async function goProgram(): Promise<ClientProgram> {
  const go = await recentToolchain(world, "go");
  const command = inCache("bin", "sql-go");
  const env = { CGO_ENABLED: "0", GOCACHE: inCache("go-cache"), GOMODCACHE: inCache("go-modules"), GOTOOLCHAIN: "local" };
  await build(world, "go-sql-driver", go, ["build", "-gcflags=all=-N -l -dwarf=false", "-o", command, "."], source("go"), env);
  return { command, args: [] };
}

export async function javaProgram(): Promise<ClientProgram> {
  const java = await recentToolchain(world, "java");
  const archives = await fetchArchives(world, "sql-java", source("java"));
  return { command: java, args: ["-XX:TieredStopAtLevel=1", "-cp", archives, source("java/Client.java")] };
}

/** Debian's `mysql` is MariaDB's client, so MySQL's own comes from conda-forge. */
export async function mysqlClient(): Promise<string> {
  const micromamba = await toolchain(world, "micromamba", "micromamba");
  const [prefix, packages] = [inCache("mysql-client"), source("mysql-client.txt")];
  const create = ["create", "-qy", "-r", inCache("mamba"), "-p", prefix, "--override-channels", "-c", "conda-forge", "-f", packages];
  await once(world, "mysql-client", packages, () => build(world, "MySQL's client", micromamba, create, source(".")));
  return join(prefix, "bin", "mysql");
}

/** Runs a program against a new server, and returns the names of its checks, all of which must pass. */
export async function passedChecks(program: ClientProgram, ...args: string[]): Promise<readonly string[]> {
  const { root, port } = await serve();
  await root.execute(`CREATE USER app IDENTIFIED BY 'secret', sha2 IDENTIFIED WITH caching_sha2_password BY 'secret';
    GRANT ALL ON test.* TO app, sha2`);
  const { code, failed, passed, text } = await runClient(world, program, [String(port), ...args]);
  expect({ code, failed }, text).toEqual({ code: 0, failed: [] });
  return passed;
}
