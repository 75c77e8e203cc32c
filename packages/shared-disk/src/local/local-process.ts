import type { Child, Clock } from "@skein/base";
import { localErrors } from "./errors.ts";

const outputCharactersMax = 1024 * 1024;
const printWaitMsMax = 120_000;
const pollMs = 20;

/** A running program and its console. */
export class LocalProcess {
  readonly name: string;
  readonly child: Child;
  readonly #clock: Clock;
  #output = "";
  #state: "running" | "frozen" | "ended" = "running";

  constructor(name: string, child: Child, clock: Clock) {
    this.name = name;
    this.child = child;
    this.#clock = clock;
    for (const stream of [child.stdout, child.stderr])
      stream?.setEncoding("utf8").on("data", (part: string) => {
        this.#output = (this.#output + part).slice(-outputCharactersMax);
      });
    // A program may end before it reads what was typed.
    child.stdin?.on("error", () => {});
    void Promise.allSettled([child.exited]).then(() => {
      this.#state = "ended";
    });
  }

  get output(): string {
    return this.#output;
  }

  get state(): "running" | "frozen" | "ended" {
    return this.#state;
  }

  type(line: string): void {
    this.child.stdin?.write(`${line}\n`);
  }

  /** Forgets the output so far, types a line, and returns what is printed until `end` matches. */
  ask(line: string, end: RegExp, signal?: AbortSignal): Promise<string> {
    this.#output = "";
    this.type(line);
    return this.printed(end, signal);
  }

  async printed(pattern: RegExp, signal?: AbortSignal): Promise<string> {
    const deadlineMs = this.#clock.monotonicMs() + printWaitMsMax;
    for (let isOver = false; !pattern.test(this.#output); await this.#clock.sleep(pollMs, signal)) {
      if (isOver) throw localErrors.notPrinted(this.name, pattern.source, this.#output.slice(-2000));
      isOver = this.#state === "ended" || this.#clock.monotonicMs() > deadlineMs;
    }
    return this.#output;
  }

  /** Waits for the exit if the signal causes one. */
  async kill(signal: "SIGKILL" | "SIGTERM" | "SIGSTOP" | "SIGCONT"): Promise<void> {
    if (this.#state === "ended") return;
    this.child.kill(signal);
    if (signal === "SIGSTOP") this.#state = "frozen";
    else if (signal === "SIGCONT") this.#state = "running";
    else await Promise.allSettled([this.child.exited]);
  }
}
