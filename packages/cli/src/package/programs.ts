/** The programs that have an archive of their own. */
export const standalonePrograms: readonly string[] = [
  "dm-master",
  "dm-worker",
  "dmctl",
  "pd-server",
  "tikv-server",
  "tidb-server",
  "pd-ctl",
  "tiup",
  "skein",
];

/** A node of a shared-disk cluster needs them together. */
const sharedDiskPrograms = [
  "disql",
  "dmasmcmd",
  "dmasmcmdm",
  "dmasmsvr",
  "dmasmsvrm",
  "dmasmtool",
  "dmasmtoolm",
  "dmcss",
  "dmcssm",
  "dmctlcvt",
  "dminit",
  "dmserver",
];

/** The programs of an installation. Each starts at `bin/<name>.ts`. */
export const programs: readonly string[] = [...standalonePrograms, ...sharedDiskPrograms];
