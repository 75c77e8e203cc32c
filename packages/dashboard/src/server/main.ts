/** The program that Skein's mirrors offer under the name `grafana`. */
import { join } from "node:path";
import { type CommandShape, causeText, flagText, helpText, parseLine, runServerProcess } from "@skein/base";
import { readSettings } from "./settings.ts";
import { startViewer } from "./viewer.ts";

const command: CommandShape = {
  usage: "grafana-server",
  about: "Skein's dashboard viewer. It is not Grafana, but reads Grafana's settings and dashboards.",
  flags: [
    { name: "config", kind: "string", fallback: "conf/grafana.ini", about: "The settings file" },
    { name: "homepath", kind: "string", fallback: ".", about: "Relative paths in the settings start here" },
  ],
};

function launchOf(argv: readonly string[]) {
  try {
    const { flags, isHelp } = parseLine(command, argv);
    if (isHelp) return { kind: "text", to: "stdout", text: helpText([command]), code: 0 } as const;
    return { kind: "run", config: { file: flagText(flags, [command], "config"), home: flagText(flags, [command], "homepath") } } as const;
  } catch (error) {
    return { kind: "text", to: "stderr", text: `${causeText(error)}\n\n${helpText([command])}`, code: 2 } as const;
  }
}

await runServerProcess<{ readonly file: string; readonly home: string }>({
  launch: launchOf(process.argv.slice(2)),
  log: () => ({ level: "info", file: "", format: "text" }),
  startFailedCode: 1,
  stopMsMax: 1_000,
  start: async (world, { file, home }) => {
    const server = await startViewer(world, await readSettings(world.disk, file, home), join(import.meta.dirname, "web"));
    world.log.info("Skein's dashboard viewer is listening", { port: server.port });
    return { ended: new Promise(() => {}), close: () => server.close() };
  },
});
