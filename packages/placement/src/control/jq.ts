/** `--jq` runs jq itself, compiled to WebAssembly, so the host needs no jq. This build may use 2 GiB, which large clusters need. */

export class JqError extends Error {
  override readonly name = "JqError";
}

/** One value per line, as `jq -c` prints them. The input is text so that 64-bit ids keep every digit. */
export async function runJq(expression: string, json: string): Promise<string> {
  // Imported here so that commands without `--jq` do not compile it.
  const jq = await (await import("jq-web")).default;
  try {
    // The space keeps an expression that starts with a minus from being read as an option.
    return jq.raw(json, ` ${expression}`, ["--compact-output", "--monochrome-output"]) ?? "";
  } catch (cause) {
    const { stderr, message } = cause as Error & { readonly stderr?: string };
    throw new JqError(stderr?.replace(/ \(at inputString:\d+\)/, "") ?? `jq stopped: ${message}`, { cause });
  }
}
