/** The V$ views of latches: of all nodes (GBS), and of this one (LBS). */
import { type EngineTable, type Fields, integerField as integer, textField as text } from "@skein/sql";
import { tablespaceIds } from "../database/control-file.ts";
import type { EngineStatus } from "../engine/options.ts";
import type { Instance } from "./instance.ts";
import { absent, view } from "./view.ts";

type Paged = { readonly page: number };

interface Holding extends Paged {
  readonly type: "OWNER" | "REQUEST" | "REVOKING";
  readonly seqno: number;
  readonly isExclusive: boolean;
  readonly lsn?: number;
}

/** A page, and who holds or wants it. */
interface Block extends Paged {
  readonly holdings: readonly Holding[];
}

const pageFields = { TS_ID: integer<Paged>(tablespaceIds.MAIN), FILE_ID: integer<Paged>(0), PAGE_NO: integer<Paged>((each) => each.page) };
const pooledFields = { POOL_ID: integer<Paged>(0), ...pageFields };
const modeOf = ({ isExclusive }: { readonly isExclusive: boolean }) => (isExclusive ? 1 : 2);
const micros = (ms: number | undefined) => (ms === undefined ? undefined : Math.round(ms * 1000));
const ofType = ({ holdings }: Block, type: Holding["type"]) => holdings.filter((each) => each.type === type);
const none = () => [];

const blockFields: Fields<Block> = {
  ...pooledFields,
  ACCESS_MAP: integer((block) => ofType(block, "OWNER").reduce((map, { seqno }) => map | (1 << seqno), 0)),
  FRESH_EP: integer((block) => ofType(block, "OWNER")[0]?.seqno),
  FRESH_LSN: integer((block) => ofType(block, "OWNER")[0]?.lsn),
  ...absent("N_REPLACED N_REVOKED"),
  N_OWNER: integer((block) => ofType(block, "OWNER").length),
  N_REQUEST: integer((block) => ofType(block, "REQUEST").length),
  N_REVOKING: integer((block) => ofType(block, "REVOKING").length),
};
const globalFields = { ...blockFields, ...absent("N_REVOKE_X_ONLY") };
const globalDetailFields: Fields<Block & Holding> = {
  ...blockFields,
  TYPE: text((each) => each.type),
  MODE: integer(modeOf),
  EP_SEQNO: integer((each) => each.seqno),
  ...absent("REAL_FLUSH N_REVOKE_X_ONLY"),
};

export function latchViews(instance: Instance): Record<string, EngineTable> {
  return { ...globalViews(instance), ...poolViews(instance), ...localViews(instance), ...requestViews(instance) };
}

/** The control node is the master of all pages. It keeps no directory, so it asks the members what they hold. */
async function blocksOf(instance: Instance): Promise<Block[]> {
  const latches = instance.isControl ? await instance.allLatches() : [];
  const all = [
    ...latches.map((latch): Holding => ({ ...latch, type: "OWNER" })),
    ...instance.engine.status().claims.map((claim): Holding => ({ ...claim, type: claim.isServed ? "REVOKING" : "REQUEST" })),
  ];
  return Array.from(
    Map.groupBy(all, ({ page }) => page),
    ([page, holdings]) => ({ page, holdings }),
  );
}

function globalViews(instance: Instance): Record<string, EngineTable> {
  const details = async () => (await blocksOf(instance)).flatMap((block) => block.holdings.map((each) => ({ ...block, ...each })));
  return {
    V$DSC_GBS_CTL: view(() => blocksOf(instance), globalFields),
    V$DSC_GBS_CTL_DETAIL: view(details, globalDetailFields),
    V$DSC_GBS_REQUEST_CTL: view(() => instance.engine.status().claims, {
      ...pooledFields,
      MODE: integer(modeOf),
      EP_SEQNO: integer((each) => each.seqno),
      ...absent("FREQ_CONFLICT"),
    }),
    // Without a directory there is no list to evict from, and no page is ever throttled.
    V$DSC_GBS_CTL_LRU_FIRST: view<Block>(none, globalFields),
    V$DSC_GBS_CTL_LRU_FIRST_DETAIL: view<Block & Holding>(none, globalDetailFields),
    V$DSC_GBS_CTL_LRU_LAST: view<Block>(none, globalFields),
    V$DSC_GBS_CTL_LRU_LAST_DETAIL: view<Block & Holding>(none, globalDetailFields),
    V$DSC_GBS_FREQ_CFLT: view(none, absent("EPSEQ POOL_ID TS_ID FILE_ID PAGE_NO EP_FROM LOCK_MODE N_FREQ_REVOKE FREQ_INTERVAL")),
  };
}

function poolViews(instance: Instance): Record<string, EngineTable> {
  const { engine, setup } = instance;
  const blocks = async () => [await blocksOf(instance)];
  const framesMax = () => Math.ceil((setup.ini.values.BUFFER * 1024) / instance.control.pageKb);
  const requestFields: Fields<EngineStatus> = {
    ...absent("N_FAST_REQUEST"),
    N_GBS_REQUEST: integer(({ requests }) => requests.latch.count),
    ...absent("N_PAGE_CREATE_REQUEST TOTAL_REQUEST"),
  };
  return {
    V$DSC_GBS_POOL: view(blocks, { N_CTL: integer((all) => all.length), ...absent("N_FREE_CTL"), N_SUB_POOL: integer(1) }),
    V$DSC_GBS_POOLS_DETAIL: view(blocks, {
      POOL_ID: integer(0),
      N_USED_CTL: integer((all) => all.length),
      N_REQUEST: integer(() => engine.status().claims.length),
      ...absent("N_FREE_REQUEST"),
    }),
    V$DSC_LBS_POOL: view(() => [engine.status()], {
      N_CTL: integer(({ latches }) => latches.length),
      N_FREE_CTL: integer(({ latches }) => Math.max(0, framesMax() - latches.length)),
      N_SUB_POOL: integer(1),
      ...requestFields,
    }),
    V$DSC_LBS_POOLS_DETAIL: view(() => [engine.status()], {
      POOL_ID: integer(0),
      N_USED_CTL: integer(({ latches }) => latches.length),
      ...absent("N_REQUEST_SPACE N_FREE_REQUEST"),
      ...requestFields,
    }),
  };
}

function localViews({ engine, setup }: Instance): Record<string, EngineTable> {
  const fields: Fields<EngineStatus["latches"][number]> = {
    ...pooledFields,
    ...absent("ACCESS_MAP"),
    // Every copy that a node holds is the newest.
    FRESH_EP: integer(setup.dcrIni.seqno),
    FRESH_LSN: integer((latch) => latch.lsn),
    ...absent("N_REPLACED N_REVOKED N_FIXED"),
    MODE: integer(modeOf),
    PHY_LSN: integer((latch) => latch.lsn),
    ...absent("N_REQUEST N_REMOTE_READ TOTAL_REQUEST N_REVOKE_X_ONLY REVOKE_DELAY"),
  };
  const lists = {
    V$DSC_LBS_CTL: () => engine.status().latches,
    V$DSC_LBS_CTL_LRU_FIRST: () => engine.status().latches.slice(-1),
    V$DSC_LBS_CTL_LRU_LAST: () => engine.status().latches.slice(0, 1),
  };
  return Object.fromEntries(
    Object.entries(lists).flatMap(([name, latches]) => [
      [name, view(latches, fields)],
      [`${name}_DETAIL`, view(latches, { ...fields, ...absent("REQUEST_MODE REVOKE_LSN") })],
    ]),
  );
}

function requestViews({ engine }: Instance): Record<string, EngineTable> {
  const kinds = () => Object.entries(engine.status().requests);
  return {
    V$DSC_REQUEST_STATISTIC: view(kinds, {
      TYPE: text(([type]) => type),
      TOTAL_REQUEST_COUNT: integer(([, { count }]) => count),
      MAX_REQUEST_TIME: integer(([, { slowest }]) => micros(slowest[0]?.ms)),
      MIN_REQUEST_TIME: integer(([, { minMs }]) => micros(minMs)),
      AVERAGE_REQUEST_TIME: integer(([, { count, totalMs }]) => micros(totalMs / Math.max(1, count))),
      ...absent("AVERAGE_RLOG_FLUSH_TIME"),
    }),
    V$DSC_REQUEST_PAGE_STATISTIC: view(() => kinds().flatMap(([type, { slowest }]) => slowest.map((each) => ({ ...each, type }))), {
      TYPE: text((each) => each.type),
      ...pageFields,
      REQUEST_TIME: integer((each) => micros(each.ms)),
    }),
  };
}
