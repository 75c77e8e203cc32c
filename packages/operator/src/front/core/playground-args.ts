import { CommandLineError } from "@skein/base";

/** TiUP's flags for servers that the playground does not run. */
const absentServers = new Set(["--tiflash", "--tiproxy", "--ticdc", "--dm-master", "--dm-worker"]);

/** Translates the arguments of `tiup playground` for `skein playground`. The latter's own flags pass through. */
export function playgroundArgs(args: readonly string[], kept: { readonly tag: string; readonly folder: string } | null): string[] {
  const words = [...args];
  if (/^(v?\d+\.\d+|nightly$|latest$)/.test(words[0] ?? "")) words.shift();
  if (words[0] === "display") words.splice(0, 1, "ctl", "status");
  const result: string[] = [];
  let mode = "tidb";
  for (let word = words.shift(); word !== undefined; word = words.shift()) {
    const [flag = "", attached] = word.split("=");
    const takeValue = () => attached ?? words.shift() ?? "";
    if (flag === "--kv") result.push("--stores", takeValue());
    else if (flag === "--db" || flag === "--sql") result.push("--sql", takeValue());
    else if (flag === "--tag" || flag === "-T") takeValue();
    else if (flag === "--mode") mode = takeValue();
    else if (absentServers.has(flag)) {
      if (takeValue() !== "0")
        throw new CommandLineError(`the playground runs only the servers of --pd, --kv and --db, so ${flag} must be 0`);
    } else if (flag !== "--without-monitor") result.push(word);
  }
  if (mode !== "tidb" && mode !== "tikv-slim") throw new CommandLineError(`--mode must be tidb or tikv-slim, not ${mode}`);
  if (mode === "tidb" && !result.some((word) => ["ctl", "--sql", "--drill"].includes(word))) result.push("--sql", "1");
  if (kept !== null) result.push("--name", kept.tag, ...(result[0] === "ctl" ? [] : ["--data", kept.folder]));
  return ["playground", ...result];
}
