/** A control machine with an empty TiUP home, a mirror and real hosts. Commands are real `tiup` processes. */
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { type Child, splitWords } from "@skein/base";
import { testMirror } from "@skein/cli/testing";
import { checkoutFolder } from "@skein/servers";
import { startTestHosts, type TestHosts } from "./hosts/test-hosts.ts";

export interface CommandOptions {
  /** In place of the checkout's `bin/tiup`. */
  readonly program?: string;
  readonly input?: string;
  readonly env?: Readonly<Record<string, string>>;
  /** Sends the signal once the output matches. */
  readonly kill?: { readonly at: RegExp; readonly signal: Parameters<Child["kill"]>[0] };
}

export interface ControlMachine extends AsyncDisposable {
  readonly hosts: TestHosts;
  readonly home: string;
  readonly mirror: string;
  readonly oldVersion: string;
  readonly newVersion: string;
  /** Runs `tiup LINE` in the hosts' scratch folder. `output` has both streams. */
  attempt(line: string, options?: CommandOptions): Promise<{ code: number | null; stdout: string; output: string }>;
  /** Returns standard output; throws if the command fails. */
  tiup(line: string, options?: CommandOptions): Promise<string>;
  /** Writes text as it is, and anything else as JSON, which is also YAML. Returns the path. */
  write(name: string, content: unknown): Promise<string>;
  /** The status column of `display`, by instance id. */
  statuses(kind: string, cluster: string): Promise<Record<string, string>>;
  /** Packs a script as the given entry of a patch. Returns the path. */
  patchOf(entry: string, script: string): Promise<string>;
  metaOf(kind: string, cluster: string): Promise<string>;
  /** The paths of the cluster's CA, client certificate and key. */
  certificatesOf(kind: string, cluster: string): [string, string, string];
}

export const [a, b, c, d] = ["203.0.113.101", "203.0.113.102", "203.0.113.103", "203.0.113.104"] as const;
export const on = (...addresses: string[]) => addresses.map((host) => ({ host }));
export const patiently = { timeout: 240_000, interval: 500 };

export async function startControlMachine(hostCount: number): Promise<ControlMachine> {
  await using starting = new AsyncDisposableStack();
  const hosts = starting.use(await startTestHosts(hostCount));
  const mirror = await testMirror();
  const { folder, world } = hosts;
  const home = join(folder, "tiup");
  const attempt: ControlMachine["attempt"] = async (line, { program = join(checkoutFolder, "bin/tiup"), input = "", env, kill } = {}) => {
    const child = world.processes.spawn(program, splitWords(line) ?? [line], {
      cwd: folder,
      env: { TIUP_HOME: home, TIUP_MIRRORS: mirror.folder, ...env },
    });
    let [stdout, output, pending] = ["", "", kill];
    const hear = (part: Buffer) => {
      output += part.toString();
      if (!pending?.at.test(output)) return;
      child.kill(pending.signal);
      pending = undefined;
    };
    child.stderr?.on("data", hear);
    child.stdout?.on("data", hear).on("data", (part: Buffer) => {
      stdout += part.toString();
    });
    child.stdin?.end(input);
    const { code } = await child.exited;
    return { code, stdout, output };
  };
  const tiup: ControlMachine["tiup"] = async (line, options) => {
    const { code, stdout, output } = await attempt(line, options);
    if (code !== 0) throw new Error(`tiup ${line} exited with code ${code}:\n${output}`);
    return stdout;
  };
  const write: ControlMachine["write"] = async (name, content) => {
    await writeFile(join(folder, name), typeof content === "string" ? content : JSON.stringify(content), { mode: 0o755 });
    return join(folder, name);
  };
  const running = starting.move();
  return {
    hosts,
    home,
    mirror: mirror.folder,
    oldVersion: mirror.versions[0],
    newVersion: mirror.versions[1],
    attempt,
    tiup,
    write,
    statuses: async (kind, cluster) => {
      const shown = JSON.parse(await tiup(`${kind} display ${cluster} --format json --status-timeout 30`)) as {
        instances: { id: string; status: string }[];
      };
      return Object.fromEntries(shown.instances.map(({ id, status }) => [id, status]));
    },
    patchOf: async (entry, script) => {
      await write("entry", script);
      await world.processes.run("tar", ["-czf", "hotfix.tar.gz", `--transform=s,entry,${entry},`, "entry"], { cwd: folder });
      return join(folder, "hotfix.tar.gz");
    },
    metaOf: (kind, cluster) => readFile(join(home, "storage", kind, "clusters", cluster, "meta.yaml"), "utf8"),
    certificatesOf: (kind, cluster) => {
      const tls = join(home, "storage", kind, "clusters", cluster, "tls");
      return [join(tls, "ca.crt"), join(tls, "client.crt"), join(tls, "client.pem")];
    },
    [Symbol.asyncDispose]: () => running.disposeAsync(),
  };
}
