import { dirname, join } from "node:path";
import { type Secret, skeinFolder, splitWords, type World } from "@skein/base";
import { type Connection, type MysqlEndpoint, openConnection } from "@skein/mysql";
import { type NodeFiles, readNodeFiles } from "../addition/node-files.ts";
import { encodingOf } from "../config/encoding.ts";
import { hostMapper, pathMapper } from "../config/mapped-world.ts";
import type { GroupType } from "../dcr/core/cluster-config.ts";
import { localErrors } from "./errors.ts";
import { configFolder, example, innerHost } from "./example-files.ts";
import { LocalProcess } from "./local-process.ts";

export interface NodeOptions {
  readonly seqno: number;
  readonly isMirrored: boolean;
  readonly env: Readonly<Record<string, string>>;
  /** A command that every program is run through. */
  readonly wrapper: readonly string[];
  readonly signal: AbortSignal;
  /** SYSDBA's, once the database exists. */
  readonly password: () => Secret;
}

const readyLines: Readonly<Record<GroupType, RegExp>> = { CSS: /DMCSS IS READY/, ASM: /EP REAL OPEN/, DB: /SYSTEM IS READY/ };

/** One host of a local cluster. Its methods take paths and command lines as they would be typed on that host. */
export class LocalNode implements AsyncDisposable {
  readonly seqno: number;
  readonly env: Readonly<Record<string, string>>;
  readonly realPath: (path: string) => string;
  /** The servers that `start` started last. */
  readonly servers: Partial<Record<GroupType, LocalProcess>> = {};
  readonly #world: World;
  readonly #options: NodeOptions;
  #processes: LocalProcess[] = [];

  constructor(world: World, options: NodeOptions) {
    this.#world = world;
    this.#options = options;
    this.seqno = options.seqno;
    this.env = options.env;
    this.realPath = pathMapper(options.env);
  }

  get endpoint(): MysqlEndpoint {
    const host = hostMapper(this.env)(innerHost(this.seqno));
    return { host, port: example.port, user: example.user, password: this.#options.password() };
  }

  async read(path: string): Promise<string> {
    return new TextDecoder().decode(await this.#world.disk.readFile(this.realPath(path)));
  }

  files(): Promise<NodeFiles> {
    const { disk } = this.#world;
    const read = async (path: string) =>
      (await disk.stat(this.realPath(path))) === null
        ? null
        : { path, bytes: await disk.readFile(this.realPath(path)), encoding: encodingOf(this.env) };
    return readNodeFiles(read, { dcrIni: example.dcrIni, dmIni: `${configFolder(this.seqno)}/dm.ini` });
  }

  async write(path: string, content: string | Uint8Array): Promise<void> {
    await this.#world.disk.makeFolder(dirname(this.realPath(path)));
    await this.#world.disk.writeFileAtomic(this.realPath(path), content);
  }

  async edit(path: string, change: (content: string) => string): Promise<void> {
    await this.write(path, change(await this.read(path)));
  }

  async copyFolder(folder: string, target: LocalNode, targetFolder: string): Promise<void> {
    for (const name of await this.#world.disk.list(this.realPath(folder)))
      await target.write(join(targetFolder, name), await this.read(join(folder, name)));
  }

  spawn(commandLine: string): LocalProcess {
    this.#options.signal.throwIfAborted();
    const [command = "", ...args] = this.#wordsOf(commandLine);
    const child = this.#world.processes.spawn(command, args, { env: this.env });
    const started = new LocalProcess(this.#nameOf(commandLine), child, this.#world.clock);
    this.#processes = [...this.#processes.filter(({ state }) => state !== "ended"), started];
    return started;
  }

  /** Runs a tool to its end and returns what it printed. Throws unless the exit code is 0. */
  async run(commandLine: string, input = ""): Promise<string> {
    const [command = "", ...args] = this.#wordsOf(commandLine);
    const { code, stdout, stderr } = await this.#world.processes.run(command, args, { env: this.env, input, signal: this.#options.signal });
    if (code !== 0) throw localErrors.programFailed(this.#nameOf(commandLine), stdout + stderr);
    return stdout + stderr;
  }

  /** Resolves when the server is open. A group opens only when all its nodes have started. */
  async start(type: GroupType, commandLine = this.#serverLine(type)): Promise<LocalProcess> {
    const server = this.spawn(commandLine);
    this.servers[type] = server;
    await server.printed(readyLines[type], this.#options.signal);
    return server;
  }

  connect(): Promise<Connection> {
    return openConnection(this.#world, this.endpoint, { mode: "text" });
  }

  /** Kills every process, as a power cut would. The node can be started again. */
  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#processes.map((each) => each.kill("SIGKILL")));
  }

  #serverLine(type: GroupType): string {
    const asm = this.#options.isMirrored ? "dmasmsvrm" : "dmasmsvr";
    return `${{ CSS: "dmcss", ASM: asm, DB: `dmserver ${configFolder(this.seqno)}/dm.ini` }[type]} dcr_ini=${example.dcrIni}`;
  }

  #wordsOf(commandLine: string): string[] {
    const [program = "", ...args] = splitWords(commandLine) ?? [];
    return [...this.#options.wrapper, join(skeinFolder(), "bin", program), ...args];
  }

  #nameOf(commandLine: string): string {
    return `${commandLine.split(" ", 1).join("")} on node ${this.seqno}`;
  }
}
