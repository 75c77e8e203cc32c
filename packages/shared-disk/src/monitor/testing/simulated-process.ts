import { Channel, type World } from "@skein/base";
import type { Simulation } from "@skein/sim";
import { formatFailure } from "../../config/console.ts";
import type { Program } from "../../config/tool.ts";
import { failureOf } from "../../errors.ts";
import { type TestToolOptions, testTool } from "../../testing/test-tool.ts";

/** One program in a simulation, with the signals that an operating system could send it. */
export class SimulatedProcess {
  readonly name: string;
  readonly pid: number;
  readonly host: number;
  readonly console = new Channel<string>(16);
  readonly ended = Promise.withResolvers<void>();
  isRunning = true;
  output = (): string => "";
  readonly #simulation: Simulation;
  readonly #stop = new AbortController();
  #isFrozen = false;

  constructor(simulation: Simulation, { name, pid, host }: Pick<SimulatedProcess, "name" | "pid" | "host">) {
    this.#simulation = simulation;
    this.name = name;
    this.pid = pid;
    this.host = host;
  }

  get isAwake(): boolean {
    return this.isRunning && !this.#isFrozen;
  }

  world(): World {
    return this.#simulation.world(String(this.pid));
  }

  run(world: World, program: Program, options: TestToolOptions): void {
    const tool = testTool(world, {
      input: this.console,
      pid: this.pid,
      hostName: `host${this.host}`,
      signal: this.#stop.signal,
      ...options,
    });
    this.output = tool.output;
    void program(tool)
      .catch((error: unknown) => {
        // As in the real launcher, SIGTERM during startup is no failure.
        if (error !== tool.signal.reason) tool.say(formatFailure(failureOf(error)));
      })
      .then(() => this.kill());
  }

  kill(): void {
    this.isRunning = false;
    this.#simulation.crash(String(this.pid));
    this.ended.resolve();
  }

  terminate(): void {
    this.#stop.abort();
  }

  /** Its timers, its messages and all its I/O stand still. */
  freeze(): void {
    this.#isFrozen = true;
    this.#simulation.freeze(String(this.pid));
  }

  thaw(): void {
    this.#isFrozen = false;
    this.#simulation.thaw(String(this.pid));
  }
}
