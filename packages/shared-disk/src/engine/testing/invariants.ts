/**
 * Checked after every event, from the nodes' latches and from what reaches the disks:
 *
 *   one writer        a page that one node holds exclusively is in no other cache
 *   fresh copies      all copies of a page are equal, and none is older than its durable redo
 *   redo first        a version reaches another node or the data file only after its redo is durable
 *   no going back     a write never replaces a newer version
 *   no stray write    no node, and no recovery, writes a page that another node holds exclusively
 *   no stale message  once all members have reached a view, no message from an earlier one arrives
 */
import { assert } from "@skein/base";
import type { Simulation } from "@skein/sim";
import { bufferOf, type Cell } from "../../pages/page.ts";
import { blockBytes } from "../../pages/seal.ts";
import { headOf, packageBytes, recordsOf } from "../../redo/core/packages.ts";
import { applyRecords } from "../../redo/core/records.ts";
import type { EngineStatus } from "../options.ts";
import { type MemoryDatabase, pageBytes } from "./memory-database.ts";
import type { Attachment, MemoryFile } from "./memory-file.ts";
import type { SimulatedNode } from "./simulated-node.ts";

interface Watched {
  readonly simulation: Simulation;
  readonly database: MemoryDatabase;
  readonly members: readonly SimulatedNode[];
}

type Latch = EngineStatus["latches"][number];

const ringOffset = 2 * blockBytes;

export function watchInvariants(nodes: Watched): void {
  const invariants = new Invariants(nodes);
  nodes.simulation.check(() => invariants.check());
}

class Invariants {
  readonly #nodes: Watched;
  /** By page: the highest LSN with durable redo. */
  readonly #durable: number[] = [];
  readonly #written = new Map<number, number>();
  /** By page: who was first seen with a version that was not durable. */
  readonly #authors = new Map<number, { readonly lsn: number; readonly node: SimulatedNode }>();
  /** An error thrown at a write would look like a disk failure to the engine. */
  #violation: string | undefined;

  constructor(nodes: Watched) {
    this.#nodes = nodes;
    nodes.database.data.onWrite = (offset, data, writer) => {
      const held = this.#heldElsewhere(writer);
      for (let at = 0; at < data.length; at += pageBytes)
        this.#violation ??= this.#checkWrite((offset + at) / pageBytes - 1, bufferOf(data).readUIntLE(at + 12, 6), held);
    };
    for (const files of nodes.database.logs) watchRedo(files, (id, lsn) => (this.#durable[id] = Math.max(lsn, this.#durableLsn(id))));
  }

  check(): void {
    assert(this.#violation === undefined, this.#violation ?? "");
    const held: (Latch | undefined)[] = [];
    for (const node of this.#running()) {
      const { latches, staleMessageCount } = node.engine.status();
      if (staleMessageCount > 0) assert(false, `${node.name}: no stale message`);
      for (const latch of latches) {
        const broken = this.#checkLatch(node, latch, held[latch.page]);
        if (broken !== undefined) assert(false, `${node.name}, page ${latch.page} at LSN ${latch.lsn}: ${broken}`);
        held[latch.page] = latch;
      }
    }
  }

  #checkLatch(node: SimulatedNode, { page, lsn, isExclusive }: Latch, other: Latch | undefined): string | undefined {
    const durableLsn = this.#durableLsn(page);
    if (other !== undefined && (other.isExclusive || isExclusive)) return "one writer";
    // LSN 0 may also stand for a damaged page.
    if ((other !== undefined && other.lsn !== lsn) || (lsn > 0 && lsn < durableLsn)) return "fresh copies";
    return lsn > durableLsn && this.#authorOf(page, lsn, node) !== node ? "redo first" : undefined;
  }

  #checkWrite(page: number, lsn: number, heldElsewhere: ReadonlySet<number>): string | undefined {
    const broken = (what: string) => `write of page ${page} at LSN ${lsn}: ${what}`;
    if (lsn > this.#durableLsn(page)) return broken("redo first");
    if (lsn < (this.#written.get(page) ?? 0)) return broken("no going back");
    this.#written.set(page, lsn);
    return heldElsewhere.has(page) ? broken("no stray write") : undefined;
  }

  #heldElsewhere(writer: Attachment): Set<number> {
    const latches = this.#running().flatMap((node) => (node === writer ? [] : node.engine.status().latches));
    return new Set(latches.filter(({ isExclusive }) => isExclusive).map(({ page }) => page));
  }

  #running(): SimulatedNode[] {
    return this.#nodes.members.filter(({ state }) => state === "running");
  }

  #durableLsn(page: number): number {
    return this.#durable[page] ?? 0;
  }

  /** A recovery may give the LSN of a lost change to another. */
  #authorOf(page: number, lsn: number, node: SimulatedNode): SimulatedNode {
    const known = this.#authors.get(page);
    if (known?.lsn === lsn && known.node.state !== "fenced") return known.node;
    this.#authors.set(page, { lsn, node });
    return node;
  }
}

/** Reports the records of each package as soon as all of it is durable. */
function watchRedo(files: readonly MemoryFile[], report: (page: number, lsn: number) => void): void {
  const fileBytes = (files[0]?.bytes.length ?? 0) - ringOffset;
  const capacityBytes = files.length * fileBytes;
  const read = (start: number, length: number) => {
    const blocks = Array.from({ length: length / blockBytes }, (_, index) => (start + index * blockBytes) % capacityBytes);
    const blockAt = (at: number) => (files[Math.floor(at / fileBytes)] as MemoryFile).durable.subarray(ringOffset + (at % fileBytes));
    return Buffer.concat(blocks.map((at) => blockAt(at).subarray(0, blockBytes)));
  };
  const pages = new Map<number, { lsn: number; cells: Cell[] }>();
  const starts = new Set<number>();
  let reportedPosition = -1;
  const examine = (start: number) => {
    const { position, recordBytes } = headOf(read(start, blockBytes));
    // A write that a power cut has undone leaves the package of the lap before.
    const isNew = position % capacityBytes === start && position > reportedPosition;
    if (!isNew || recordBytes > capacityBytes) return void starts.delete(start);
    const records = recordsOf(read(start, packageBytes(recordBytes)));
    if (records === null) return;
    starts.delete(start);
    reportedPosition = position;
    applyRecords(pages, records);
    for (const [page, { lsn }] of pages) report(page, lsn);
  };
  for (const [index, file] of files.entries())
    file.onSync = (offsets) => {
      for (const offset of offsets)
        if (offset >= ringOffset && offset % blockBytes === 0) starts.add(index * fileBytes + offset - ringOffset);
      for (const start of starts) examine(start);
    };
}
