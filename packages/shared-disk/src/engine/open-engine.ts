import { assert, TaskGroup, unlessAborted } from "@skein/base";
import type { Storage } from "@skein/sql";
import { PageStore } from "../latches/page-store.ts";
import { Mesh } from "../link/mesh.ts";
import { PageFile } from "../pages/page-file.ts";
import { purge } from "../transactions/purge.ts";
import { RangeClaims } from "../transactions/range-claims.ts";
import { RowLocks } from "../transactions/row-locks.ts";
import { SharedTransaction } from "../transactions/shared-transaction.ts";
import { Snapshots } from "../transactions/snapshots.ts";
import { prefixes, type Tools } from "../transactions/tools.ts";
import { nodesMax } from "../tree/space.ts";
import { writeVersion } from "../tree/versions.ts";
import type { EngineOptions, EngineStatus, SharedEngine } from "./options.ts";
import { SharedCluster } from "./shared-cluster.ts";
import { ViewChanges } from "./view-changes.ts";

const purgeIntervalMs = 1000;

export async function openEngine(options: EngineOptions): Promise<SharedEngine> {
  assert(options.seqno < nodesMax, "every node has an undo anchor");
  const file = await PageFile.open(options.data);
  const tools = createTools(options, file);
  const { mesh, pages } = tools;
  const cluster = new SharedCluster(tools);
  const views = new ViewChanges(options, tools, file);
  const questions = mesh.define("question", (request: unknown) => options.answer?.(request));
  await mesh.listen();
  const tasks = new TaskGroup();
  tasks.spawn((signal) => keepTidy(tools, signal));
  return {
    storage: storageOf(tools),
    cluster,
    changeView: async (view, signal) => {
      await views.enter(view, signal);
      tools.snapshots.enterView();
      await unlessAborted(cluster.enterView(), signal);
    },
    checkpoint: () => pages.checkpoint(),
    withEmptyLog: (work) => pages.withEmptyLog(work),
    askPeers: (request) => questions.gather(request),
    silences: () => mesh.silences(),
    status: () => statusOf(tools, views),
    [Symbol.asyncDispose]: async () => {
      await Promise.all([pages.close(), ...[tasks, cluster, mesh].map((part) => part[Symbol.asyncDispose]())]);
    },
  };
}

function createTools({ world, seqno, addressOf, cacheBytes, archive, halt, language = "en" }: EngineOptions, file: PageFile): Tools {
  const { clock, log: logger } = world;
  const mesh = new Mesh({ world, seqno, addressOf, secret: file.secret });
  const locks = new RowLocks(clock, mesh);
  const framesMax = Math.ceil(cacheBytes / file.pageBytes);
  const pages = new PageStore({
    clock,
    logger,
    mesh,
    file,
    framesMax,
    archive,
    halt,
    language,
    beforeGrant: (peer) => locks.announce(peer),
  });
  let latestMs = 0;
  const nowMs = (atLeastMs = 0) => {
    latestMs = Math.max(latestMs, atLeastMs, clock.nowMs());
    return latestMs;
  };
  return { world, mesh, locks, ranges: new RangeClaims(mesh, locks), pages, snapshots: new Snapshots(clock, mesh, pages), nowMs };
}

function storageOf(tools: Tools): Storage {
  const { pages, mesh, snapshots } = tools;
  return {
    begin: (options = {}) => new SharedTransaction(tools, options),
    currentVersion: async () => BigInt(await snapshots.name()),
    // All spaces share one tree.
    createSpaces: async () => {},
    dropSpaces: (spaces) =>
      pages.run((draft) => {
        for (const space of spaces) writeVersion(draft, mesh.seqno, prefixes.droppedSpace + space, "");
      }),
  };
}

async function keepTidy(tools: Tools, signal: AbortSignal): Promise<void> {
  const { world, pages } = tools;
  for (;;) {
    await world.clock.sleep(purgeIntervalMs, signal);
    try {
      // Dirty pages that came from peers fill the cache of a node that only reads.
      if (pages.cache.isOverfull || pages.journal?.isCheckpointDue) await pages.checkpoint();
      await purge(tools);
    } catch (error) {
      signal.throwIfAborted();
      world.log.warn("cannot free redo or old versions; retrying", { error });
    }
  }
}

function statusOf({ world, mesh, pages, locks, snapshots }: Tools, { crashLsns }: ViewChanges): EngineStatus {
  const log = pages.journal?.log;
  const latches: EngineStatus["latches"][number][] = [];
  if (!pages.cache.isRetired)
    for (const [id, { page, isExclusive, isDirty }] of pages.cache.frames) latches.push({ page: id, lsn: page.lsn, isExclusive, isDirty });
  return {
    lsn: mesh.lsn,
    log: { checkpoint: log?.ring.header.checkpoint ?? 0, durable: log?.durablePosition ?? 0, capacityBytes: log?.ring.capacityBytes ?? 0 },
    oldestLsn: pages.journal?.oldestLsn ?? null,
    floorLsn: snapshots.floor,
    crashLsns,
    staleMessageCount: mesh.staleCount,
    claims: pages.cache.isRetired ? [] : pages.cache.claims,
    lockCounts: locks.counts,
    latches,
    transactions: [...locks.local.values()].map(({ id, sessionId, keys, waitsFor, waitsSinceMs }) => ({
      id,
      sessionId,
      lockCount: keys.length,
      waitsFor,
      waitMs: waitsFor === null ? 0 : world.clock.monotonicMs() - waitsSinceMs,
    })),
    requests: pages.requests,
  };
}
