import { CommandLineError } from "@skein/base";

/** The one value of these TiUP flags that the playground satisfies. */
const fixedFlags = new Map([
  ["--mode", "tikv-slim"],
  ...["--tiflash", "--tiproxy", "--ticdc", "--dm-master", "--dm-worker"].map((flag) => [flag, "0"] as const),
]);

/** Translates the arguments of `tiup playground` for `skein playground`. The latter's own flags pass through. */
export function playgroundArgs(args: readonly string[], kept: { readonly tag: string; readonly folder: string } | null): string[] {
  const words = [...args];
  if (/^(v?\d+\.\d+|nightly$|latest$)/.test(words[0] ?? "")) words.shift();
  if (words[0] === "display") words.splice(0, 1, "ctl", "status");
  const result: string[] = [];
  for (let word = words.shift(); word !== undefined; word = words.shift()) {
    const [flag = "", attached] = word.split("=");
    const takeValue = () => attached ?? words.shift() ?? "";
    if (flag === "--kv") result.push("--stores", takeValue());
    else if (flag === "--db") result.push("--sql", takeValue());
    else if (flag === "--tag" || flag === "-T") takeValue();
    else if (fixedFlags.has(flag)) {
      if (takeValue() !== fixedFlags.get(flag))
        throw new CommandLineError(
          `the playground runs only the servers of --pd, --kv and --db, so ${flag} must be ${fixedFlags.get(flag)}`,
        );
    } else if (flag !== "--without-monitor") result.push(word);
  }
  if (kept !== null) result.push("--name", kept.tag, ...(result[0] === "ctl" ? [] : ["--data", kept.folder]));
  return ["playground", ...result];
}
