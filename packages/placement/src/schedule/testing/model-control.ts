/** Lines of pd-ctl against a model cluster: the real command and the real route, with a call in place of the connection between them. */
import { flagList, flagText, parseLine } from "@skein/base";
import type { CommandContext } from "../../control/command.ts";
import { rootCommand } from "../../control/root-command.ts";
import { api } from "../../server/http-routes.ts";
import { parseGoJson } from "../../server/json.ts";
import type { ModelCluster } from "./model-cluster.ts";

/** For commands that post to a path without parameters. Rejects when the command or the route refuses. */
export async function control({ services, scheduling }: ModelCluster, argv: readonly string[]): Promise<void> {
  const { path: commands, args, flags } = parseLine(rootCommand, argv);
  const { signal } = new AbortController();
  const fail = (why: string): never => {
    throw new Error(`pd-ctl ${argv.join(" ")}: ${why}`);
  };
  const post: CommandContext["post"] = async (path, value) => {
    const body = Buffer.from(JSON.stringify(value));
    const route = scheduling.routes?.().find((each) => each.method === "POST" && each.path === `${api}/${path}`);
    const answer = await route?.handle({
      method: "POST",
      params: {},
      paramBytes: () => new Uint8Array(),
      query: new URLSearchParams(),
      queryBytes: () => null,
      body,
      json: () => parseGoJson(body),
      header: () => "",
      signal,
      pd: services,
    });
    if (answer?.status !== 200) fail(JSON.stringify(answer));
  };
  const run = commands.at(-1)?.run ?? fail("not a command");
  await run({
    world: services.world,
    signal,
    args,
    flag: (name) => flagText(flags, commands, name),
    isSet: (name) => flags.has(name),
    list: (name) => flagList(flags, name),
    print: fail,
    warn: fail,
    ask: async () => null,
    usage: () => fail("wrong arguments"),
    request: () => fail("only posts are simulated"),
    get: () => fail("only posts are simulated"),
    post,
    interactive: false,
  });
}
