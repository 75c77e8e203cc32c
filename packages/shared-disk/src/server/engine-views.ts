/** The V$ views of latches, transactions and locks. They have those of DM's columns that mean something in this engine. */
import { type EngineTable, integerField as integer, textField as text } from "@skein/sql";
import { tablespaceIds } from "../database/control-file.ts";
import type { Instance, NodeReport } from "./instance.ts";
import { view } from "./view.ts";

type Paged = { readonly page: number };

const pageFields = {
  POOL_ID: integer<Paged>(0),
  TS_ID: integer<Paged>(tablespaceIds.MAIN),
  FILE_ID: integer<Paged>(0),
  PAGE_NO: integer<Paged>((each) => each.page),
};
const modeOf = ({ isExclusive }: { readonly isExclusive: boolean }) => (isExclusive ? 1 : 2);
const isControl = ({ view, setup }: Instance) => view.control === setup.dcrIni.seqno;

export function engineViews(instance: Instance): Record<string, EngineTable> {
  return { ...transactionViews(instance), ...counterViews(instance), ...localLatchViews(instance), ...globalLatchViews(instance) };
}

function transactionViews(instance: Instance): Record<string, EngineTable> {
  const transactions = async () => (await instance.allReports()).flatMap((node) => node.transactions.map((each) => ({ ...each, node })));
  const waits = async () => {
    const all = await transactions();
    return all.flatMap((each) => (each.waitsFor === null ? [] : [{ ...each, holder: all.find(({ id }) => id === each.waitsFor) }]));
  };
  const pairs = async () => {
    const all = await transactions();
    return all.flatMap((self) => all.filter((other) => other !== self).map((other) => [self, other] as const));
  };
  // As in DM, row locks appear as one lock on the id of their transaction, which its waiters ask for.
  const locks = async () =>
    (await transactions()).flatMap((each) =>
      [each.lockCount > 0 ? each.id : null, each.waitsFor].flatMap((lockedId) => (lockedId === null ? [] : [{ ...each, lockedId }])),
    );
  return {
    V$DSC_TRX: view(transactions, {
      EP_SEQNO: integer((each) => each.node.seqno),
      ID: integer((each) => each.id),
      STATUS: text((each) => (each.waitsFor === null ? "ACTIVE" : "LOCK WAIT")),
      WAITING: integer((each) => each.waitsFor ?? undefined),
    }),
    V$DSC_TRXWAIT: view(waits, {
      EP_SEQNO: integer((each) => each.node.seqno),
      TRX_ID: integer((each) => each.id),
      WAIT_FOR_ID: integer((each) => each.holder?.id),
      WAIT_SEQNO: integer((each) => each.holder?.node.seqno),
    }),
    V$DSC_LOCK: view(locks, {
      EP_SEQNO: integer((each) => each.node.seqno),
      TRX_ID: integer((each) => each.id),
      LTYPE: text("TID"),
      LMODE: text("X"),
      BLOCKED: integer((each) => Number(each.lockedId !== each.id)),
      ROW_IDX: integer((each) => each.lockedId),
    }),
    // No transaction sees the changes of one that is still open.
    V$DSC_TRX_VIEW: view(pairs, {
      SELF_ID: integer(([self]) => self.id),
      EP_SEQNO: integer(([self]) => self.node.seqno),
      ACTIVE_ID: integer(([, other]) => other.id),
    }),
  };
}

function counterViews(instance: Instance): Record<string, EngineTable> {
  const all = async () => [await instance.allReports()];
  const total = (count: (node: NodeReport) => number) =>
    integer((nodes: NodeReport[]) => nodes.reduce((sum, node) => sum + count(node), 0));
  const endpoints = async () => {
    const nodes = await instance.allReports();
    return [...instance.peers.addresses.keys()].map((seqno) => ({
      seqno,
      node: nodes.find((node) => node.seqno === seqno),
      crashLsn: Math.max(0, ...nodes.map(({ crashLsns }) => crashLsns[seqno] ?? 0)),
    }));
  };
  return {
    // Versions are stamped with the LSN of their commit.
    V$DSC_GTV_SYS: view(() => (isControl(instance) ? all() : []), {
      T_INFO_NUM: total((node) => node.transactions.length),
      NEXT_TRXID: integer((nodes) => 1 + Math.max(...nodes.map(({ lsn }) => lsn))),
      MAX_PURGABLE_TRIXID: integer((nodes) => Math.min(...nodes.map(({ floorLsn }) => floorLsn))),
    }),
    V$DSC_GLS_SYS: view(all, {
      TOTAL_SUCCESS: total((node) => node.lockCounts.granted),
      TOTAL_WAIT: total((node) => node.lockCounts.waits),
      TOTAL_DEADLOCK: total((node) => node.lockCounts.deadlocks),
    }),
    V$DSC_CRASH_OVER_INFO: view(endpoints, {
      EP_SEQNO: integer((each) => each.seqno),
      OK_FLAG: integer((each) => Number(each.node !== undefined)),
      MIN_FIRST_MODIFIED_LSN: integer((each) => each.node?.oldestLsn ?? undefined),
      CRASH_LSN: integer((each) => each.crashLsn || undefined),
    }),
  };
}

/** The control node is the master of all pages. It keeps no directory, so these views ask the members what they hold. */
function globalLatchViews(instance: Instance): Record<string, EngineTable> {
  const claims = () => instance.engine.status().claims;
  const details = async () => [
    ...(isControl(instance) ? await instance.allLatches() : []).map((latch) => ({ ...latch, type: "OWNER" })),
    ...claims().map((claim) => ({ ...claim, lsn: undefined, type: claim.isServed ? "REVOKING" : "REQUEST" })),
  ];
  const pages = async () =>
    Array.from(
      Map.groupBy(await details(), ({ page }) => page),
      ([page, rows]) => ({ page, rows, owners: rows.filter(({ type }) => type === "OWNER") }),
    );
  const pool = async () => [{ pageCount: (await pages()).length, requestCount: claims().length }];
  const countOf = (type: string) => integer(({ rows }: { rows: { type: string }[] }) => rows.filter((row) => row.type === type).length);
  return {
    V$DSC_GBS_POOL: view(pool, { N_CTL: integer((each) => each.pageCount), N_SUB_POOL: integer(1) }),
    V$DSC_GBS_POOLS_DETAIL: view(pool, {
      POOL_ID: integer(0),
      N_USED_CTL: integer((each) => each.pageCount),
      N_REQUEST: integer((each) => each.requestCount),
    }),
    V$DSC_GBS_CTL: view(pages, {
      ...pageFields,
      ACCESS_MAP: integer(({ owners }) => owners.reduce((map, { seqno }) => map | (1 << seqno), 0)),
      FRESH_EP: integer(({ owners }) => owners[0]?.seqno),
      FRESH_LSN: integer(({ owners }) => owners[0]?.lsn),
      N_OWNER: countOf("OWNER"),
      N_REQUEST: countOf("REQUEST"),
      N_REVOKING: countOf("REVOKING"),
    }),
    V$DSC_GBS_CTL_DETAIL: view(details, {
      ...pageFields,
      TYPE: text((each) => each.type),
      MODE: integer(modeOf),
      EP_SEQNO: integer((each) => each.seqno),
    }),
    V$DSC_GBS_REQUEST_CTL: view(claims, { ...pageFields, MODE: integer(modeOf), EP_SEQNO: integer((each) => each.seqno) }),
  };
}

function localLatchViews({ engine }: Instance): Record<string, EngineTable> {
  return {
    V$DSC_LBS_POOLS_DETAIL: view(() => [engine.status()], {
      POOL_ID: integer(0),
      N_USED_CTL: integer(({ latches }) => latches.length),
      N_GBS_REQUEST: integer(({ requests }) => requests.latch.count),
    }),
    V$DSC_LBS_POOL: view(() => [engine.status()], {
      N_CTL: integer(({ latches }) => latches.length),
      N_GBS_REQUEST: integer(({ requests }) => requests.latch.count),
    }),
    V$DSC_LBS_CTL: view(() => engine.status().latches, {
      ...pageFields,
      MODE: integer(modeOf),
      PHY_LSN: integer((latch) => latch.lsn),
    }),
    V$DSC_REQUEST_STATISTIC: view(() => Object.entries(engine.status().requests), {
      TYPE: text(([type]) => type),
      TOTAL_REQUEST_COUNT: integer(([, { count }]) => count),
      AVERAGE_REQUEST_TIME: integer(([, { count, totalMs }]) => Math.round((totalMs * 1000) / Math.max(1, count))),
    }),
  };
}
