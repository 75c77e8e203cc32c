/** The long suite in parts of at most 15 minutes on two cores. A test checks that no file is missing or in two of them. */

export interface Shard {
  readonly title: string;
  /** Projects of `vitest.config.ts`. */
  readonly projects: readonly string[];
  /** It runs the files whose path contains one of these texts. */
  readonly filters: readonly string[];
  /** For `SKEIN_SEEDS_FACTOR`. It is lower than that of `--long`, and every run draws other seeds. */
  readonly seedsFactor: number;
  /** The measured seconds of its files, where they are listed one by one. */
  readonly seconds?: readonly number[];
  /** It runs this part of its files (`1/4`) with the other releases of MariaDB and MySQL. */
  readonly otherServersPart?: string;
}

export const shardSecondsMax = 15 * 60;

/** The integration tests that are repeated with the other releases of MariaDB and MySQL. */
export const serverTests = ["packages/servers", "packages/mysql", "packages/migration"];
const otherServersPartCount = 5;

/** `seconds` has the time of each `x.long.e2e.test.ts`, measured two at a time on a busy machine; 90 stands for "at most 90". */
const longFiles = (title: string, seconds: Readonly<Record<string, number>>): Shard => ({
  title,
  projects: ["e2e"],
  filters: Object.keys(seconds).map((name) => `${name}.long.e2e.test.ts`),
  seedsFactor: 2,
  seconds: Object.values(seconds),
});

const withSeeds = (title: string, projects: readonly string[], seedsFactor: number, filters: readonly string[]): Shard => ({
  title,
  projects,
  filters,
  seedsFactor,
});

export const shards: readonly Shard[] = [
  longFiles("tiup: clusters of old releases, and SQL clusters", {
    "tests/operator/old-clusters": 894,
    "tests/operator/sql-cluster": 441,
  }),
  longFiles("tiup: migration clusters and maintenance", {
    "tests/operator/access": 80,
    "tests/operator/dm-failures": 245,
    "tests/operator/dm-routine": 401,
    "tests/operator/dm-serving": 184,
    "tests/operator/maintenance": 322,
    "tests/operator/quick-start": 152,
  }),
  longFiles("tiup: stores, monitoring and installation; web pages", {
    "tests/dashboard/migration": 90,
    "tests/dashboard/regions": 90,
    "tests/dashboard/tls": 90,
    "tests/operator/import": 93,
    "tests/operator/installed": 162,
    "tests/operator/killed": 108,
    "tests/operator/monitoring": 141,
    "tests/operator/store-failures": 110,
    "tests/operator/store-serving": 127,
  }),
  longFiles("migration: live changes, relay logs and availability", {
    "tests/migration/availability": 221,
    "tests/migration/live": 429,
    "tests/migration/relay": 329,
    "tests/migration/task-options": 288,
  }),
  longFiles("migration: merged tables, cutover and upgrades", {
    "packages/cli/src/demo/demo": 91,
    "packages/migration/src/cutover/cutover": 98,
    "packages/migration/src/shard/crash": 156,
    "packages/migration/src/sync/guards/definition-guard": 90,
    "packages/migration/src/validation/merged-tables": 90,
    "tests/migration/combined": 90,
    "tests/migration/object-store": 90,
    "tests/migration/shard-locks": 90,
    "tests/migration/stored-progress": 151,
    "tests/migration/upgrade": 90,
  }),
  longFiles("the SQL server", {
    "tests/quick-starts": 95,
    "tests/sql/drivers/applications": 109,
    "tests/sql/huge-input": 90,
    "tests/sql/isolation/failures": 346,
    "tests/sql/playground": 90,
    "tests/sql/schema/repair": 90,
    "tests/sql/values/mysql-agreement": 90,
    "tests/sql/writes/mydumper": 90,
    "tests/sql/writes/races": 135,
  }),
  longFiles("the shared-disk cluster", {
    "tests/shared-disk/add-node-command": 254,
    "tests/shared-disk/add-node-options": 127,
    "tests/shared-disk/dmserver": 206,
    "tests/shared-disk/namespaces": 134,
    "tests/shared-disk/network-split": 90,
    "tests/shared-disk/playground": 90,
    "tests/shared-disk/quick-start": 254, // not measured; it does about as much as add-node-command
  }),
  // `dmserver.simulation.test.ts` alone takes 12 minutes, because it kills a process at every write.
  withSeeds("new seeds: simulations of the shared-disk cluster", ["simulation"], 2, ["packages/shared-disk/"]),
  withSeeds("new seeds: all other simulations and unit tests", ["unit", "simulation"], 3, [
    ...["expression", "kvclient", "migration", "operator", "placement", "raft", "sim", "sql", "store"].map((name) => `packages/${name}/`),
    "tests/store/",
  ]),
  withSeeds("new seeds: integration tests of replication", ["integration"], 3, [
    "packages/migration/src/sync/ddl/random-",
    "packages/migration/src/sync/rows/random-",
    "packages/migration/src/sync/rows/row-images.",
    "packages/migration/src/sync/sync.",
  ]),
  withSeeds("new seeds: all other integration tests", ["integration"], 3, [
    "packages/kvclient/src/txn/scans.",
    "packages/kvclient/src/txn/unknown-results.",
    "packages/migration/src/check/random-",
    "packages/migration/src/copy/rows/joined-tables.",
    "packages/migration/src/copy/tables/changed-tables.",
    "packages/migration/src/crash.",
    "packages/migration/src/master/cluster.",
    "packages/migration/src/shard/random-",
    "packages/migration/src/shard/rollouts.",
    "packages/sql/src/execute/mariadb.",
    "tests/sql/schema/against-mysql.",
    "tests/sql/writes/writes.",
  ]),
  withSeeds("new seeds and more cases: end-to-end tests of migration", ["e2e"], 3, [
    "packages/migration/src/master/failover.e2e",
    "packages/migration/src/shard/scenarios.e2e",
    "tests/migration/chaos.e2e",
    "tests/migration/hostile.e2e",
    "tests/migration/random-workload.e2e",
  ]),
  // The cases that only the long run has need a factor of 10.
  withSeeds("more cases: two data centres, SQL on regions, and packages", ["e2e"], 10, [
    "packages/cli/src/package/package.e2e",
    "tests/sql/region-engine.e2e",
    "tests/store/dr/dr.e2e",
    "tests/store/dr/promote.e2e",
  ]),
  // Its three fixed seeds take four minutes each, which leaves no time for a new one.
  withSeeds("longer faults in the region store", ["e2e"], 2, ["tests/store/chaos.e2e", "tests/store/without-timestamps.e2e"]),
  ...Array.from({ length: otherServersPartCount }, (_, index): Shard => {
    const otherServersPart = `${index + 1}/${otherServersPartCount}`;
    const title = `MariaDB 11 and MySQL 8, part ${otherServersPart}`;
    return { title, projects: ["integration"], filters: serverTests, seedsFactor: 1, otherServersPart };
  }),
];

/** Shards are numbered from 1. Successive commits get successive shards. */
export const shardOfCommit = (commitNumber: number): number => (commitNumber % shards.length) + 1;
