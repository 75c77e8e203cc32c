import { causeText, splitWords } from "@skein/base";
import type { DcrIni } from "../config/dcr-ini.ts";
import type { Tool } from "../config/tool.ts";
import { type ClusterConfig, endpointName, type MemberType, memberTypes } from "../dcr/core/cluster-config.ts";
import { failureOf } from "../errors.ts";
import { type Text, text } from "../text.ts";
import type { Picture } from "./core/picture.ts";
import { needsPullUp } from "./core/pull-up.ts";
import type { Stopwatch } from "./core/round.ts";
import { cssErrors } from "./errors.ts";

/** Starts the dmasmsvr and the dmserver of this node. */
export class Launcher {
  /** In memory only: a restart of dmcss returns to dmdcr.ini. */
  readonly autoRestart: Record<MemberType, boolean>;
  readonly #tool: Tool;
  readonly #ini: DcrIni;
  readonly #report: (line: Text) => void;
  /** A server that is slow to start must not be started twice. */
  readonly #running = new Set<MemberType>();
  #starts = 0;

  constructor(tool: Tool, ini: DcrIni, report: (line: Text) => void) {
    this.#tool = tool;
    this.#ini = ini;
    this.#report = report;
    this.autoRestart = { ASM: this.#canRestart("ASM"), DB: this.#canRestart("DB") };
  }

  setAutoRestart(config: ClusterConfig, type: MemberType, isOn: boolean): void {
    if (isOn && !this.#canRestart(type)) throw cssErrors.noStartCommand(endpointName(config, type, this.#ini.seqno), type);
    this.autoRestart[type] = isOn;
  }

  async pullUp(picture: Picture, stopwatch: Stopwatch): Promise<void> {
    for (const type of memberTypes) {
      if (!this.autoRestart[type] || this.#running.has(type) || !needsPullUp(picture, type, this.#ini.seqno)) continue;
      if (stopwatch.secondsOf(`${type} down after start ${this.#starts}`) < this.#ini.restart[type].intervalSeconds) continue;
      await this.start(picture.state.config, type).catch((error: unknown) => this.#report(failureOf(error).text));
    }
  }

  /** The command is split into words and run without a shell. The server outlives dmcss. */
  async start(config: ClusterConfig, type: MemberType): Promise<void> {
    const name = endpointName(config, type, this.#ini.seqno);
    const { command = "" } = this.#ini.restart[type];
    const [program, ...args] = splitWords(command) ?? [];
    this.#starts++;
    if (program === undefined) throw cssErrors.noStartCommand(name, type);
    this.#report(text(`[CSS]: starting ${name}: ${command}`, `[CSS]: 重启本地实例 ${name}，命令: ${command}`));
    const child = this.#tool.world.processes.spawn(program, args, { detached: true, outputFile: "/dev/null" });
    this.#running.add(type);
    const ended = child.exited
      .then(({ code, signal }) => `exit status ${code ?? signal}`, causeText)
      .finally(() => this.#running.delete(type));
    if (child.pid < 0) throw cssErrors.startFailed(name, await ended);
    void ended.then((how) =>
      this.#report(text(`[CSS]: the start command of ${name} ended with ${how}`, `[CSS]: ${name} 的启动命令已结束: ${how}`)),
    );
  }

  #canRestart(type: MemberType): boolean {
    const { command, intervalSeconds } = this.#ini.restart[type];
    return command !== undefined && intervalSeconds > 0;
  }
}
