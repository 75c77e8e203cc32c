/** The V$ views of transactions and locks. */
import { type EngineTable, integerField as integer, textField as text } from "@skein/sql";
import type { Instance, NodeReport } from "./instance.ts";
import { absent, view } from "./view.ts";

export function transactionViews(instance: Instance): Record<string, EngineTable> {
  return { ...lockViews(instance), ...counterViews(instance) };
}

function lockViews(instance: Instance): Record<string, EngineTable> {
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
      ...absent("NEXTID MIN_ACTIVE_ID"),
      STATUS: text((each) => (each.waitsFor === null ? "ACTIVE" : "LOCK WAIT")),
      ...absent("ISOLATION READ_ONLY"),
      SESS_ID: integer((each) => each.sessionId),
      ...absent("SESS_SEQ INS_CNT DEL_CNT UPD_CNT UPD_INS_CNT UREC_SEQNO"),
      WAITING: integer((each) => each.waitsFor ?? undefined),
      ...absent("THRD_ID"),
    }),
    V$DSC_TRXWAIT: view(waits, {
      EP_SEQNO: integer((each) => each.node.seqno),
      TRX_ID: integer((each) => each.id),
      WAIT_FOR_ID: integer((each) => each.holder?.id),
      WAIT_SEQNO: integer((each) => each.holder?.node.seqno),
      WAIT_TIME: integer((each) => Math.round(each.waitMs)),
      ...absent("TRX_OBJ WAIT_TRX_OBJ"),
    }),
    V$DSC_LOCK: view(locks, {
      EP_SEQNO: integer((each) => each.node.seqno),
      ...absent("ADDR"),
      TRX_ID: integer((each) => each.id),
      LTYPE: text("TID"),
      LMODE: text("X"),
      BLOCKED: integer((each) => Number(each.lockedId !== each.id)),
      ...absent("TABLE_ID"),
      ROW_IDX: integer((each) => each.lockedId),
      ...absent("IGN_FLAG"),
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
    V$DSC_GTV_SYS: view(() => (instance.isControl ? all() : []), {
      T_INFO_NUM: total((node) => node.transactions.length),
      NEXT_TRXID: integer((nodes) => 1 + Math.max(...nodes.map(({ lsn }) => lsn))),
      MAX_PURGABLE_TRIXID: integer((nodes) => Math.min(...nodes.map(({ floorLsn }) => floorLsn))),
      ...absent("UNDO_TRIXID UNDO_CNT"),
    }),
    V$DSC_GLS_SYS: view(all, {
      TOTAL_SUCCESS: total((node) => node.lockCounts.granted),
      TOTAL_WAIT: total((node) => node.lockCounts.waits),
      TOTAL_DEADLOCK: total((node) => node.lockCounts.deadlocks),
      ...absent("HLCK_SEQ"),
    }),
    V$DSC_CRASH_OVER_INFO: view(endpoints, {
      EP_SEQNO: integer((each) => each.seqno),
      OK_FLAG: integer((each) => Number(each.node !== undefined)),
      MIN_FIRST_MODIFIED_LSN: integer((each) => each.node?.oldestLsn ?? undefined),
      CRASH_LSN: integer((each) => each.crashLsn || undefined),
    }),
  };
}
