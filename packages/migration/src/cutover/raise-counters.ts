/** Makes sure that the new side never issues an id that the old side has issued, even if no row kept it. */

import type { CodedError } from "@skein/base";
import { MysqlServerError, quoteTable } from "@skein/mysql";
import type { Pairing, TablePlace } from "../compare/catalog.ts";
import { showTable } from "../compare/definitions.ts";
import type { Servers } from "../compare/servers.ts";
import { nextNumberOf } from "../copy/core/counter-text.ts";
import { counterAlter } from "../copy/core/own-alter-text.ts";
import { dmErrors } from "../errors.ts";
import { useExplicitTimestamps } from "../target/control.ts";
import { bytesOf } from "../target/core/meta-tables.ts";
import { showCreateTable } from "../target/show-create.ts";
import { isStructureChange } from "../target/target-errors.ts";
import { lockWaitSeconds } from "./read-only.ts";

/** Call once the sources are read-only and the task has applied everything. Returns a finding for each that it may not raise. */
export async function raiseCounters(servers: Servers, pairings: readonly Pairing[], signal: AbortSignal): Promise<CodedError[]> {
  const findings: CodedError[] = [];
  for (const { id, sources, target } of pairings) {
    let next = 0n;
    for (const source of sources) {
      const own = nextNumberOf(await createTextAt(servers, source, signal));
      if (own > next) next = own;
    }
    if (next <= 1n) continue;
    const there = await createTextAt(servers, target, signal);
    if (!/^ {2}`.* AUTO_INCREMENT\b/m.test(there) || nextNumberOf(there) >= next) continue;
    using lease = await servers.target.pool.acquire(signal);
    const shown = lease.connection.isTiDB ? null : await showTable(lease.connection, target, signal);
    const alter = counterAlter(target, next, shown?.exactDefaults ?? null);
    await useExplicitTimestamps(lease.connection, signal);
    try {
      await lease.connection.executeAll([`SET SESSION lock_wait_timeout = ${lockWaitSeconds}`, bytesOf(alter)], signal);
    } catch (error) {
      if (!(error instanceof MysqlServerError)) throw error;
      const finding = dmErrors.definitionDiffers([id, [`it may issue ids again that the old side has skipped (${error.serverMessage})`]]);
      findings.push(finding.with({ workaround: `Please grant the new side's account ALTER, or run there: ${alter}` }));
    }
  }
  return findings;
}

/** Empty if there is no such table. MySQL's information_schema would give a cached counter. */
async function createTextAt(servers: Servers, { server, schema, name }: TablePlace, signal: AbortSignal): Promise<string> {
  try {
    return (await showCreateTable(servers.at(server).pool, bytesOf(quoteTable(schema, name)), signal)).rows[0]?.[1] ?? "";
  } catch (error) {
    if (isStructureChange(error)) return "";
    throw error;
  }
}
