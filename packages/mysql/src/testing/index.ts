/** Random DDL and workloads for replication tests, and servers for simulations. */
export { randomStatement } from "./random-ddl.ts";
export { randomWork } from "./random-work.ts";
export { SimulatedBinlog } from "./simulated-binlog.ts";
export { type SimulatedPrimary, startSimulatedPrimary } from "./simulated-primary.ts";
export {
  type Reply,
  type SessionRules,
  type SimulatedSession,
  type StatementRule,
  serveSimulated,
  simulatedPort,
} from "./simulated-server.ts";
