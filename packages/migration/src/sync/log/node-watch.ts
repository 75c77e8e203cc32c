/** Notices that the source is another node of its Galera cluster. Nodes may share a server id, and number their transactions differently. */

import type { World } from "@skein/base";
import {
  type BinlogEvent,
  type Connection,
  formatPosition,
  type MysqlEndpoint,
  mariadbGtidsByReading,
  openConnection,
  type Position,
} from "@skein/mysql";
import { dmErrors } from "../../errors.ts";
import { confirmTrail, type GaleraMark, type GaleraNode, galeraNode, plainMark, readGaleraMark, wasUpAt } from "../../galera.ts";
import type { SourceLog } from "../../relay/source-log.ts";
import type { Landmark } from "../../target/checkpoint-store.ts";
import { replacedKey } from "../../target/row-warning-store.ts";
import type { RowWarnings } from "../guards/row-warnings.ts";
import { TrailReader } from "./core/galera-trail.ts";
import type { LogOrder } from "./core/log-order.ts";

export interface NodeWatchOptions {
  readonly world: World;
  readonly endpoint: MysqlEndpoint;
  readonly order: LogOrder;
  readonly applied: () => Position;
  readonly warnings: Pick<RowWarnings, "raise">;
}

/** Of the landmark's file. If that is purged, only GTIDs can show a reset since then. */
export type FileFate = "kept" | "purged" | "replaced";

export class NodeWatch {
  readonly #options: NodeWatchOptions;
  #mark: GaleraMark | undefined;
  #firstName: string | undefined;
  #reader: TrailReader | null = null;

  constructor(options: NodeWatchOptions) {
    this.#options = options;
  }

  /** Undefined unless the last check found a node. */
  get mark(): GaleraMark | undefined {
    return this.#mark && { ...this.#mark, trail: this.#reader?.trail ?? this.#mark.trail };
  }

  /** Since the run began. */
  get hasMoved(): boolean {
    return this.#mark?.name !== this.#firstName;
  }

  /** True if the mark may have changed. */
  read(events: readonly BinlogEvent[]): boolean {
    const reader = this.#reader;
    if (reader !== null) for (const event of events) reader.read(event);
    return reader !== null;
  }

  /** Throws if the task's positions mean something else on the node that the source is now. */
  async check(known: Landmark | null, { owner, flavor }: SourceLog, files: FileFate, signal: AbortSignal): Promise<void> {
    const { world, endpoint, order } = this.#options;
    if (flavor !== "mariadb") return;
    // Like the stream's, it goes where the address leads now. The task's own connection may have stayed with the former node.
    await using source = await openConnection(world, endpoint, { mode: "text", signal });
    const node = await galeraNode(source, signal);
    if (node === null) {
      [this.#mark, this.#reader] = [undefined, null];
      return;
    }
    if (known === null) await this.#warnOfForeignStart(source, node, signal);
    else await this.#judgeChange(source, node, known, owner, files, signal);
    this.#firstName ??= node.name;
    const former = known?.galera?.cluster === node.cluster ? known.galera : null;
    if (order.by === "file") this.#mark = plainMark(node);
    else if (former !== null && former.trail.transactionCount > 0) {
      this.#mark = { ...former, name: node.name };
      this.#reader ??= new TrailReader(former.trail);
    } else {
      this.#mark = await readGaleraMark(world, endpoint, source, node, signal);
      this.#reader = new TrailReader(this.#mark.trail);
    }
  }

  async #judgeChange(source: Connection, node: GaleraNode, known: Landmark, owner: string, files: FileFate, signal: AbortSignal) {
    const { world, endpoint, order, applied, warnings } = this.#options;
    const { galera } = known;
    const isSameNode = known.owner === owner && (galera?.name ?? node.name) === node.name;
    if (isSameNode && files === "kept") return;
    if (galera?.cluster === node.cluster && order.by === "gtid") {
      const isConfirmed = await confirmTrail(world, endpoint, galera, node, signal);
      // After a state transfer it numbers on from where it left, without the transactions that it missed.
      if (!isConfirmed && isSameNode && files === "replaced" && node.domain === null) throw dmErrors.logReset([formatPosition(applied())]);
    } else if (galera !== undefined && order.by === "file" && (await wasUpAt(source, known.createdSeconds, signal)))
      throw dmErrors.otherSource([formatPosition(applied()), galera.name, node.name]);
    const present = isSameNode ? `${node.name} (with other files)` : node.name;
    if (known.owner === owner) warnings.raise(replacedKey, () => dmErrors.sourceReplaced([galera?.name ?? owner, present]));
  }

  /** `meta` and other tools' dumps do not say where their GTIDs are from. The node's own stand at the file and offset that come with them. */
  async #warnOfForeignStart(source: Connection, node: GaleraNode, signal: AbortSignal): Promise<void> {
    const { order, applied, warnings } = this.#options;
    const start = applied();
    const gtids = start.gtidSet?.toString() ?? "";
    if (order.by === "file" || node.domain !== null || gtids === "") return;
    if ((await mariadbGtidsByReading(source, start, signal)).toString() !== gtids)
      warnings.raise("foreign start", () => dmErrors.foreignGtids([gtids, node.name]));
  }
}
