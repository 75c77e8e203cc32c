/** The programs of an installation. Each starts at `bin/<name>.ts`. */
export const programs: readonly string[] = [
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
