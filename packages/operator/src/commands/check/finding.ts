export interface Finding {
  readonly name: string;
  /** Fail prevents a working cluster; Warn costs performance or needs a look. */
  readonly status: "Pass" | "Warn" | "Fail";
  readonly message: string;
  /** A script for `--apply`, run as root. */
  readonly fix?: string;
}

/** A question to a host, and the meaning of its answer. */
export interface Probe {
  readonly script: string;
  judge(output: string): Finding[];
}

export const pass = (name: string, message: string): Finding => ({ name, status: "Pass", message });
export const warn = (name: string, message: string): Finding => ({ name, status: "Warn", message });
export const fail = (name: string, message: string): Finding => ({ name, status: "Fail", message });

/** Many probes in one round trip. */
export function combine(probes: readonly Probe[]): Probe {
  return {
    script: probes.map(({ script }) => `(${script}\n) 2>/dev/null; printf '\\0'`).join("\n"),
    judge: (output) => {
      const parts = output.split("\0");
      return probes.flatMap((probe, index) => probe.judge(parts[index]?.trim() ?? ""));
    },
  };
}
