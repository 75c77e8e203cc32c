/** Random DDL and workloads for replication tests. */
export { randomStatement } from "./random-ddl.ts";
export { randomWork } from "./random-work.ts";
