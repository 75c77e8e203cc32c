/** Builds and caches the programs that use standard clients, and reads their reports. */
import { join, resolve } from "node:path";
import type { World } from "@skein/base";
import { checkoutFolder, findProgram, serverErrors } from "@skein/servers";

export type ClientName = "go" | "rust" | "python" | "java";
/** The one that takes longest to build first. */
export const clientNames: readonly ClientName[] = ["rust", "go", "java", "python"];

export interface ClientProgram {
  readonly command: string;
  readonly args: readonly string[];
}

export interface ClientReport {
  readonly passed: readonly string[];
  /** `NAME: why` */
  readonly failed: readonly string[];
  /** All that was printed. */
  readonly text: string;
  readonly code: number | null;
}

const sources = join(checkoutFolder, "tests", "clients");
const cache = join(checkoutFolder, ".cache", "clients");
export const inCache = (...parts: readonly string[]) => join(cache, ...parts);
const runTimeoutMs = 8 * 60_000;

/** Builds it when the cache does not hold it yet; throws `programMissing` when this machine lacks the toolchain. */
export async function prepareClient(world: World, name: ClientName): Promise<ClientProgram> {
  await world.disk.makeFolder(cache);
  return await builders[name](world);
}

const builders: Record<ClientName, (world: World) => Promise<ClientProgram>> = {
  go: async (world) => {
    const go = await recentToolchain(world, "go");
    // rebuilt for each fresh checkout, so build time matters more than speed
    const lean = ["-gcflags=all=-N -l -dwarf=false", "-ldflags=-s -w"];
    await build(world, "client-go", go, ["build", ...lean, "-o", inCache("bin", "skein-client-go"), "."], "go", {
      CGO_ENABLED: "0",
      GOFLAGS: "-mod=readonly",
      GOCACHE: inCache("go-cache"),
      GOMODCACHE: inCache("go-modules"),
      GOTOOLCHAIN: "local",
    });
    return { command: inCache("bin", "skein-client-go"), args: [] };
  },
  rust: async (world) => {
    const cargo = await recentToolchain(world, "cargo");
    await build(world, "tikv-client of Rust", cargo, ["build", "--locked", "--quiet"], "rust", {
      CARGO_HOME: inCache("cargo"),
      CARGO_TARGET_DIR: inCache("rust"),
    });
    return { command: inCache("rust", "debug", "skein-client-rust"), args: [] };
  },
  python: async (world) => {
    // tikv-client 0.0.4 has wheels for no later Python, and no source package
    const python = await toolchain(world, "python3.11", "Python 3.11 for tikv-client");
    const interpreter = inCache("python", "bin", "python");
    const requirements = join(sources, "python", "requirements.txt");
    await once(world, "python", requirements, async () => {
      const made = await world.processes.run("nice", ["-n", "10", python, "-m", "venv", "--clear", inCache("python")]);
      if (made.code !== 0) throw serverErrors.programMissing([`Python 3.11 with venv (${oneLine(made.stdout + made.stderr)})`]);
      // wheels exist only for some processors
      const install = ["-m", "pip", "install", "-q", "--only-binary=:all:", "-r", requirements];
      const { code, stderr } = await world.processes.run(interpreter, install);
      if (code !== 0) throw serverErrors.programMissing([`tikv-client 0.0.4 for this Python (${oneLine(stderr).slice(-300)})`]);
    });
    return { command: interpreter, args: [join(sources, "python", "client.py")] };
  },
  java: async (world) => {
    const java = await recentToolchain(world, "java");
    const archives = await fetchArchives(world, "java", join(sources, "java"));
    const classes = inCache("java-classes");
    const compiler = await recentToolchain(world, "javac");
    const source = join(sources, "java", "Client.java");
    await once(world, "java-program", source, () =>
      build(world, "the program of Java", compiler, ["--release", "25", "-cp", archives, "-d", classes, source], "java"),
    );
    return { command: java, args: ["-Xmx256m", "-XX:TieredStopAtLevel=1", "-cp", `${classes}:${archives}`, "Client"] };
  },
};

/** Programs of distributions, and where Go and Rust install themselves. */
export async function toolchain(world: World, name: string, what: string): Promise<string> {
  const found = await world.processes.run("sh", ["-c", `PATH="$PATH:/usr/local/go/bin:$HOME/.cargo/bin"; command -v ${name}`]);
  if (found.code === 0) return found.stdout.trim();
  const installed = await findProgram(world, name);
  if (installed === null) throw serverErrors.programMissing([`${what} (${name})`]);
  return installed.command;
}

/** The oldest releases that the programs are written for. */
const toolchains = {
  go: { title: "Go", versionMin: "1.27", flag: "version" },
  cargo: { title: "Rust", versionMin: "1.100", flag: "--version" },
  python3: { title: "Python", versionMin: "3.15", flag: "--version" },
  java: { title: "Java", versionMin: "25", flag: "-version" },
  javac: { title: "JDK", versionMin: "25", flag: "-version" },
  mvn: { title: "Maven", versionMin: "3.10", flag: "--version" },
} as const;

/** Throws `programMissing` for one that is too old, so that its tests are listed as not run. */
export async function recentToolchain(world: World, name: keyof typeof toolchains): Promise<string> {
  const { title, versionMin, flag } = toolchains[name];
  const what = `${title} ${versionMin} or newer`;
  const command = await toolchain(world, name, what);
  const { stdout, stderr } = await world.processes.run(command, [flag]);
  // Java may first print the options that it took from the environment.
  const version = /\d+(\.\d+)*/.exec((stdout + stderr).replaceAll(/^.*Picked up .*$/gm, ""))?.[0];
  if (version === undefined || version.localeCompare(versionMin, "en", { numeric: true }) < 0) {
    throw serverErrors.programMissing([`${what} (${name} is ${version ?? "of an unknown version"})`]);
  }
  return command;
}

/** Copies the dependencies of the folder's `pom.xml` into the cache, and returns their class path. */
export async function fetchArchives(world: World, name: string, folder: string): Promise<string> {
  const maven = await recentToolchain(world, "mvn");
  const archives = inCache(name);
  await once(world, name, join(folder, "pom.xml"), async () => {
    // earlier versions would stay on the class path
    await world.disk.remove(archives, { recursive: true });
    const goals = ["validate", "dependency:copy-dependencies", `-DoutputDirectory=${archives}`];
    await build(world, `the class path of ${folder}`, maven, ["-q", "-B", `-Dmaven.repo.local=${inCache("maven")}`, ...goals], folder);
  });
  return join(archives, "*");
}

export async function build(
  world: World,
  what: string,
  command: string,
  args: readonly string[],
  folder: string,
  env: Readonly<Record<string, string>> = {},
): Promise<void> {
  const { code, stdout, stderr } = await world.processes.run("nice", ["-n", "10", command, ...args], {
    cwd: resolve(sources, folder),
    env,
  });
  if (code !== 0) throw new Error(`${what} could not be built:\n${stdout}${stderr}`);
}

/** Builds once per content of the file. An interrupted build starts over. */
export async function once(world: World, what: string, file: string, make: () => Promise<void>): Promise<void> {
  const done = inCache(`${what}.done`);
  const wanted = await world.disk.readFile(file);
  if ((await world.disk.stat(done)) !== null && Buffer.compare(await world.disk.readFile(done), wanted) === 0) return;
  await make();
  await world.disk.writeFileAtomic(done, wanted);
}

const oneLine = (text: string) => text.split(/\s+/).join(" ").trim();

/** Runs one suite; `onLine` sees what it prints while it runs. */
export async function runClient(
  world: World,
  program: ClientProgram,
  args: readonly string[],
  options: { readonly stamp?: string; readonly onLine?: (line: string) => void } = {},
): Promise<ClientReport> {
  const child = world.processes.spawn(program.command, [...program.args, ...args], {
    env: options.stamp === undefined ? {} : { SKEIN_STAMP: options.stamp },
  });
  const timer = world.clock.timer(runTimeoutMs, () => child.kill("SIGKILL"));
  let text = "";
  let seen = 0;
  const take = (part: Buffer) => {
    text += part.toString("utf8");
    for (let end = text.indexOf("\n", seen); end >= 0; end = text.indexOf("\n", seen)) {
      options.onLine?.(text.slice(seen, end));
      seen = end + 1;
    }
  };
  child.stdout?.on("data", take);
  let errors = "";
  child.stderr?.on("data", (part: Buffer) => {
    errors = (errors + part.toString("utf8")).slice(-20_000);
  });
  const { code } = await child.exited;
  timer.cancel();
  const lines = text.split("\n");
  return {
    passed: lines.filter((line) => line.startsWith("ok ")).map((line) => line.slice(3)),
    failed: lines.filter((line) => line.startsWith("FAIL ")).map((line) => line.slice(5)),
    text: errors === "" ? text : `${text}── standard error\n${errors}`,
    code,
  };
}
