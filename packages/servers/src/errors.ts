import { define } from "@skein/base";

/** Servers that were started as children. */
export const serverErrors = {
  programMissing: define({
    code: 90001,
    class: "servers",
    scope: "internal",
    level: "high",
    message: (program: string) => `${program} is not installed on this machine`,
    workaround:
      "Run `./skein setup --all`, which installs the servers and tools that the demo, tests and benchmarks need. CONTRIBUTING.md lists the toolchains that it does not install.",
  }),
  startFailed: define({
    code: 90002,
    class: "servers",
    scope: "internal",
    level: "high",
    message: (program: string, what: string, logEnd: string) => `${program} did not start: ${what}\n${logEnd}`,
    workaround: "The end of the server's own log is in the message.",
  }),
  noTemporaryFolder: define({
    code: 90003,
    class: "servers",
    scope: "internal",
    level: "high",
    message: (folder: string) => `cannot create a folder in ${folder}`,
    workaround: "Set TMPDIR to a writable folder with 2 GB of free space.",
  }),
} as const;
