import { Channel, type Clock, type World } from "@skein/base";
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
  #frozen: PromiseWithResolvers<void> | undefined;

  constructor(simulation: Simulation, { name, pid, host }: Pick<SimulatedProcess, "name" | "pid" | "host">) {
    this.#simulation = simulation;
    this.name = name;
    this.pid = pid;
    this.host = host;
  }

  get isAwake(): boolean {
    return this.isRunning && this.#frozen === undefined;
  }

  /** Its timers stand still while it is frozen, and so does all I/O that waits on them. */
  world(): World {
    const world = this.#simulation.world(String(this.pid));
    const clock: Clock = {
      ...world.clock,
      sleep: (ms, signal) => world.clock.sleep(ms, signal).then(() => this.#frozen?.promise),
      timer: (ms, run) => world.clock.timer(ms, () => (this.#frozen ? void this.#frozen.promise.then(run) : run())),
    };
    return { ...world, clock };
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

  freeze(): void {
    this.#frozen ??= Promise.withResolvers();
  }

  thaw(): void {
    if (!this.isRunning) return;
    this.#frozen?.resolve();
    this.#frozen = undefined;
  }
}
