import type { World } from "@skein/base";
import { mappedWorld } from "../config/mapped-world.ts";
import type { Tool } from "../config/tool.ts";
import { type Environment, languageOf } from "../text.ts";

export interface TestToolOptions extends Partial<Pick<Tool, "argv" | "signal" | "secondMs" | "pid" | "hostName" | "runningAddresses">> {
  readonly input?: Iterable<string> | AsyncIterable<string>;
  readonly env?: Environment;
}

/** Runs a program inside the test's process, on a real or a simulated World. */
export function testTool(world: World, options: TestToolOptions = {}): Tool & { readonly output: () => string } {
  const { input = [], env = {}, ...overrides } = options;
  const language = languageOf(env);
  const printed: string[] = [];
  const print = (part: string) => void printed.push(part);
  async function* lines() {
    yield* input;
  }
  return {
    world: mappedWorld(world, env),
    terminal: { stdout: print, stderr: print, env, isTerminal: false, lines },
    argv: [],
    language,
    signal: new AbortController().signal,
    secondMs: 1000,
    pid: 1,
    hostName: "test",
    runningAddresses: () => [],
    addressesOf: async (host) => [host],
    say: (line) => print(`${typeof line === "string" ? line : line[language]}\n`),
    localTime: (ms) => new Date(ms).toISOString().slice(0, 23).replace("T", " "),
    openLog: () => {},
    sideLog: () => world.log,
    output: () => printed.join(""),
    ...overrides,
  };
}
