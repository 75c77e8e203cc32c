import { Counter, exponentialBuckets, Gauge, Histogram, Registry } from "prom-client";
import type { SqlService } from "../session/sql-service.ts";

export interface ProcessFacts {
  readonly startedAtMs: number;
  readonly residentBytes: () => number;
  readonly cpuSeconds: () => number;
}

/** Builds the metrics that mirror the service's own counts. */
export function currentMetrics({ statistics, sessions, catalog }: SqlService, facts: ProcessFacts): Registry {
  const registry = new Registry();
  const registers = [registry];
  const gauge = (name: string, help: string, value: number) => new Gauge({ name, help, registers }).set(value);
  const counter = (name: string, help: string, value: number) => new Counter({ name, help, registers }).inc(value);

  gauge("process_start_time_seconds", "When the process started.", Math.floor(facts.startedAtMs / 1000));
  gauge("process_resident_memory_bytes", "Resident memory.", facts.residentBytes());
  counter("process_cpu_seconds_total", "User and system CPU time.", facts.cpuSeconds());
  gauge("tidb_server_connections", "Clients that are logged in.", sessions.size);
  gauge("tidb_server_prepared_stmts", "Open prepared statements.", statistics.preparedStatements);
  gauge("tidb_domain_schema_version", "The schema version in use.", catalog.schema.version);
  counter("tidb_server_query_total", "Statements started.", statistics.statements);
  counter("tidb_server_slow_query_total", "Statements written to the slow log.", statistics.slowStatements);
  counter("tidb_server_handshake_error_total", "Connections refused, or closed after a protocol error.", statistics.failedConnections);
  counter("tidb_server_plan_cache_total", "Statements that reused a plan.", statistics.planCacheHits);
  counter("tidb_server_plan_cache_miss_total", "Statements that had to be planned.", statistics.planCacheMisses);
  counter("tidb_session_retry_total", "Statements repeated after a conflict.", statistics.retries);
  const errors = new Counter({
    name: "tidb_server_execute_error_total",
    help: "Errors, by MySQL error number.",
    labelNames: ["type"],
    registers,
  });
  for (const [errno, count] of statistics.errorsByNumber) errors.inc({ type: errno }, count);
  return registry;
}

export function statementDurations(): { readonly registry: Registry; readonly observe: (kind: string, elapsedMs: number) => void } {
  const registry = new Registry();
  const histogram = new Histogram({
    name: "tidb_server_handle_query_duration_seconds",
    help: "How long statements took, by kind.",
    labelNames: ["sql_type"],
    buckets: exponentialBuckets(0.0005, 2, 20),
    registers: [registry],
  });
  return { registry, observe: (kind, elapsedMs) => histogram.observe({ sql_type: kind }, elapsedMs / 1000) };
}
