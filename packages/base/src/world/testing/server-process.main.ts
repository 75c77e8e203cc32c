/** A server for process lifecycle tests; the first argument selects its behaviour. */
import { runServerProcess } from "../server-process.ts";

const [way = ""] = process.argv.slice(2);
const never = new Promise<never>(() => {});
/** Keeps the process alive, as a socket would. */
setInterval(() => {}, 1000);

await runServerProcess<{ readonly way: string }>({
  launch: way === "help" ? { kind: "text", to: "stdout", text: "how to\n", code: 0 } : { kind: "run", config: { way } },
  log: () => ({ level: "info", file: way === "cannot log" ? "/dev/null/log" : "", format: "text" }),
  start: async (world) => {
    process.stdout.write("starting\n");
    if (way === "cannot start") throw new Error("the port is taken");
    if (way === "has no folder") await world.disk.makeFolder("/dev/null/data");
    if (way === "waits for others") await never;
    process.stdout.write("serving\n");
    if (way === "talks on") process.stdin.on("data", () => world.log.info("heard")).on("end", () => process.stdout.write("heard it all\n"));
    const { promise: ended, reject } = Promise.withResolvers<void>();
    if (way === "cannot continue") reject(new Error("the disk is gone"));
    return { ended, close: () => (way === "waits at its end" ? never : Promise.resolve()) };
  },
  startFailedCode: 2,
  failedCode: () => 3,
  stopMsMax: 300,
});
