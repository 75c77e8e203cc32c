/** One source's part in the coordination, for one run of its stream: its shards, which of them are held, and when they are released. */
import type { World } from "@skein/base";
import { formatPosition, type Position, parsePosition, type ReferencesSpec, type TableDefinition } from "@skein/mysql";
import type { SubtaskConfig } from "../config/subtask-config.ts";
import { dmErrors } from "../errors.ts";
import { hasOtherExtracts } from "../extracted/others-rows.ts";
import type { OnlineDdl } from "../filter/core/online-ddl.ts";
import { type Router, suggestsEarlierShards } from "../filter/core/router.ts";
import { hasRows } from "../live/servers.ts";
import type { Operators } from "../sync/core/operators.ts";
import type { RowWarnings } from "../sync/guards/row-warnings.ts";
import type { EventPlace, LogOrder } from "../sync/log/core/log-order.ts";
import type { NetChanges } from "../sync/rows/core/net-changes.ts";
import { keyOf } from "../sync/rows/core/table-key.ts";
import type { Tables } from "../sync/tables/tables.ts";
import type { CheckpointStore } from "../target/checkpoint-store.ts";
import { bytesOf } from "../target/core/meta-tables.ts";
import type { Target } from "../target/target.ts";
import type { SyncStatus } from "../unit.ts";
import { type Answer, admit, ask, enrol, finish, type Question, withdraw } from "./core/ask.ts";
import { joinedByCascades } from "./core/cascades.ts";
import { type Circle, runEarly } from "./core/circles.ts";
import { shardsSince } from "./core/former-shards.ts";
import { type Group, type Member, type Shard, shardName, type TableRef, tableName, textOf, withoutMembers } from "./core/group.ts";
import { type Cause, Holds } from "./core/holds.ts";
import { inPortions } from "./core/key-values.ts";
import { refOf } from "./core/parts.ts";
import { replicatedKeys } from "./core/replicated-keys.ts";
import { structureOf } from "./core/structure.ts";
import { takenKeys } from "./core/taken-keys.ts";
import { noWaits, stillWaiting, type Waits, waitsOf } from "./core/waits.ts";
import { createShardTables, type GroupStore, groupStoreOf } from "./group-store.ts";
import { KeyCollisions, type TaskSubtasks } from "./key-collisions.ts";
import { guardFormerRows } from "./replayed-rows.ts";

export interface SourceShardsOptions {
  readonly world: World;
  readonly config: SubtaskConfig;
  readonly subtasks?: TaskSubtasks | undefined;
  readonly flavor: "mysql" | "mariadb";
  readonly target: Target;
  readonly order: LogOrder;
  readonly router: Router;
  readonly online: OnlineDdl | null;
  readonly operators: Operators;
  readonly warnings: Pick<RowWarnings, "raise">;
  /** The stream starts at a time, so what earlier runs have left says nothing. */
  readonly isAnew: boolean;
  readonly checkpoint: Position;
  /** Where the source's binlog ended when this run began. */
  readonly sourceEnd: Position;
}

const heldPollMs = 100;
const idlePollMs = 1000;

/** Null for a task without `shard-mode`. */
export async function openSourceShards(options: SourceShardsOptions, signal: AbortSignal): Promise<SourceShards | null> {
  const { target, config, order, flavor, isAnew } = options;
  const store = groupStoreOf(target, config, signal);
  if (config.shardMode !== "") await target.ensure(createShardTables(config), signal);
  const holds = new Holds(order, isAnew ? "" : await store.holdsText(config.sourceId), flavor);
  if (config.shardMode !== "") return new SourceShards(options, store, holds);
  holds.settle(options.checkpoint);
  if (!holds.isEmpty) throw dmErrors.shardsHeld([config.sourceId]);
  return null;
}

export class SourceShards {
  readonly holds: Holds;
  readonly #options: SourceShardsOptions;
  readonly #store: GroupStore;
  readonly #source: string;
  /** By the `keyOf` of their group, then by their own. */
  readonly #members = new Map<string, ReadonlyMap<string, Member>>();
  readonly #admitted = new WeakSet<TableDefinition>();
  #waits: Waits = noWaits;

  constructor(options: SourceShardsOptions, store: GroupStore, holds: Holds) {
    this.#options = options;
    this.#store = store;
    this.#source = options.config.sourceId;
    this.holds = holds;
    // Instructions live in the memory of a worker, but a lock may have been resolved on the strength of one.
    for (const [, { start, instructions }] of [...holds.causes(true), ...holds.causes(false)]) {
      const position = { ...start, gtidSet: null };
      if (options.operators.isKnown(position)) continue;
      for (const instruction of instructions) options.operators.set({ ...instruction, position });
    }
  }

  /** Names this source's shards to the others, and takes back those that the task no longer routes there. */
  async enrol(tables: Tables, signal: AbortSignal): Promise<void> {
    const { isAnew } = this.#options;
    for (const group of await this.#store.all()) {
      const isGone = (shard: Shard) =>
        shard.source === this.#source &&
        (isAnew || !tables.isWanted(shard.schema, shard.table) || refKey(this.targetOf(shard)) !== refKey(group));
      if (!group.members.some(isGone)) this.#note(group);
      else await this.#update(group, (stored) => ({ group: withoutMembers(stored, isGone) }));
    }
    if (!isAnew && (await this.#store.sources()).get(this.#source) === "enrolled") return;
    const starting = await tables.starting(signal);
    for (const found of Map.groupBy(starting, ({ definition }) => refKey(this.targetOf(refOf(definition)))).values()) {
      const add = (group: Group, { definition, isGuess }: (typeof starting)[number]) =>
        enrol(group, this.#shard(refOf(definition)), structureOf(definition), isGuess);
      const target = this.targetOf(refOf((found[0] as (typeof starting)[number]).definition));
      await this.#update(target, (group) => ({ group: found.reduce(add, group) }));
    }
    await this.#markMerged(
      tables,
      starting.map(({ definition }) => refOf(definition)),
      signal,
    );
    await this.#store.setSource(this.#source, "enrolled");
  }

  /** The rows of shards that are gone may be in the target too, so the last one must not empty or drop its table. */
  async #markMerged(tables: Tables, present: readonly TableRef[], signal: AbortSignal): Promise<void> {
    const groupOf = (table: TableRef) => (tables.isWanted(table.schema, table.table) ? refKey(this.targetOf(table)) : null);
    const known = shardsSince(await tables.changesSinceStart(signal), present, groupOf);
    for (const found of Map.groupBy(known, groupOf).values()) {
      const first = found[0] as TableRef;
      const isMerged = new Set(found.map(refKey)).size > 1 || (await this.#mayHaveEarlierShards(tables, first, signal));
      if (!isMerged && this.member(first) !== undefined) continue;
      await this.#update(this.targetOf(first), (group) => ({
        group: { ...group, isMerged: group.isMerged || isMerged || group.members.some(({ source }) => source !== this.#source) },
      }));
    }
  }

  async #mayHaveEarlierShards(tables: Tables, { schema, table }: TableRef, signal: AbortSignal): Promise<boolean> {
    const { router, target } = this.#options;
    if (!suggestsEarlierShards(router, schema, table) || tables.hasOnlyCopiedRows(schema, table)) return false;
    return await hasRows(target, bytesOf(tableName(router.route(schema, table))), signal);
  }

  get isPessimistic(): boolean {
    return this.#options.config.shardMode === "pessimistic";
  }

  targetOf({ schema, table }: TableRef): TableRef {
    const route = this.#options.router.route(schema, table);
    return { schema: route.schema, table: route.table };
  }

  member(table: TableRef): Member | undefined {
    return this.#members.get(refKey(this.targetOf(table)))?.get(refKey(table));
  }

  /** Without a copy the shards are those that the source has when the task starts, so an earlier statement may have removed others. */
  mayLackMembers(tables: Tables, schema: string, event: EventPlace): boolean {
    const { order, sourceEnd } = this.#options;
    return !tables.seenIn(schema).isComplete && order.isCovered(event, sourceEnd);
  }

  membersIn(schema: string): TableRef[] {
    return [...this.#members.values()].flatMap((members) => [...members.values()].filter((member) => member.schema === schema));
  }

  /** The target tables that this source has shards of, at the position that replication has reached. */
  targets(): TableRef[] {
    return [...this.#members.values()].flatMap(([first]) => (first === undefined ? [] : this.targetOf(first[1])));
  }

  joinedByCascades(table: TableRef, added: readonly ReferencesSpec[]): TableRef[] {
    return joinedByCascades(
      table,
      [...this.#members.values()].flatMap((members) => [...members.values()]),
      added,
    );
  }

  async isMerged(table: TableRef): Promise<boolean> {
    return (await this.#store.read(this.targetOf(table))).isMerged;
  }

  async hasKeptRows(table: TableRef): Promise<boolean> {
    return (await this.#store.read(this.targetOf(table))).hasKeptRows === true;
  }

  async noteKeptRows(table: TableRef): Promise<void> {
    await this.#update(this.targetOf(table), (group) => ({ group: { ...group, hasKeptRows: true } }));
  }

  /** Call before a statement that may remove rows: those of another task make the table a merged one too. */
  async noteOthersRows(table: TableRef, signal: AbortSignal): Promise<void> {
    const { router, target } = this.#options;
    const route = router.route(table.schema, table.table);
    if (route.extracted.length === 0 || (await this.isMerged(table)) || !(await hasOtherExtracts(target, [route], signal))) return;
    await this.#update(this.targetOf(table), (group) => ({ group: { ...group, isMerged: true } }));
  }

  /** After `noteOthersRows`: whether the table is the only shard of a target with others' rows, whose owner no lock waits for. */
  async isAloneWithOthersRows(table: TableRef, signal: AbortSignal): Promise<boolean> {
    const { router, target } = this.#options;
    if (!(await this.isMerged(table))) return false;
    const { members } = await this.#store.read(this.targetOf(table));
    return members.length <= 1 && (await hasOtherExtracts(target, [router.route(table.schema, table.table)], signal));
  }

  /** The tables of gh-ost and pt-online-schema-change are held with the table that they work on. */
  holdKey({ schema, table }: TableRef): string {
    return keyOf(schema, this.#options.online?.classify(table).realTable ?? table);
  }

  /** Whether the rows are held, or were applied before the stream went back. */
  skips(table: TableRef, event: EventPlace): boolean {
    return !this.holds.isEmpty && this.holds.standing(this.holdKey(table), event) !== "due";
  }

  /** Call before rows with this definition are applied. */
  async admit(definition: TableDefinition): Promise<void> {
    if (this.#admitted.has(definition)) return;
    const shard = this.#shard(refOf(definition));
    await this.#update(this.targetOf(shard), (group) => ({ group: admit(group, shard, structureOf(definition)) }));
    this.#admitted.add(definition);
  }

  /**
   * Throws 36144 if the batch takes or removes a key that another shard has. Call it before changes in safe mode are applied, and for all changes
   * after the target has refused a duplicate. A source that cannot be asked holds up nothing: most rows in the way are being replayed.
   */
  async refuseCollisions(changes: NetChanges, isSafeOnly: boolean, signal: AbortSignal): Promise<void> {
    const { world, config, target, router, subtasks = async () => [config] } = this.#options;
    if (isSafeOnly && (config.syncer.safeMode || ["replace", "ignore"].includes(config.loader.onDuplicateLogical))) return;
    using collisions = new KeyCollisions(world, config, subtasks, signal);
    for (const [plan, keys] of replicatedKeys(changes, isSafeOnly)) {
      const { sourceSchema: schema, sourceTable: table } = plan;
      const shard = { schema, table, route: router.route(schema, table) };
      const portions = keys.flatMap((key) => [...inPortions(key)]);
      if (portions.length === 0 || !(await this.isMerged(shard))) continue;
      let meetsStrangers = false;
      for (const key of portions) {
        // Of two rows in one batch, neither is in the target.
        const { hasStrangers, doubt } = await (changes.hasSharedKeys
          ? collisions.refuseAmongShards(shard, key)
          : collisions.refuse(shard, key, (sql) => target.query(sql, signal)));
        meetsStrangers ||= hasStrangers && doubt === null;
        if (doubt === null) continue;
        world.log.warn("keys of a merged table were not compared with all shards", { task: config.name, schema, table, reason: doubt });
        break;
      }
      if (meetsStrangers)
        await guardFormerRows({ ...this.#options, collisions }, shard, plan, takenKeys(changes, plan, isSafeOnly), signal);
    }
  }

  async ask(table: TableRef, question: Omit<Question, "shard">): Promise<Answer> {
    const rules = await this.#store.rules();
    const answer = await this.#update(this.targetOf(table), (group) => ask(group, { ...question, shard: this.#shard(table) }, rules));
    await this.#options.world.faults.at("shard:asked");
    return answer;
  }

  async finish(table: TableRef): Promise<void> {
    const { faults } = this.#options.world;
    await faults.at("shard:ran");
    await this.#update(this.targetOf(table), (group) => ({ group: finish(group, this.#shard(table)) }));
    await faults.at("shard:finished");
  }

  /** For the transaction of a checkpoint. */
  holdsStatement(): string {
    return this.#store.holdsStatement(this.#source, this.holds);
  }

  /** Follows the locks, and calls `stop` when the stream should go back for a table. */
  async watch(stream: { applied(): Position; mayGoBack(): boolean; stop(): void }, signal: AbortSignal): Promise<never> {
    for (let idleMs = idlePollMs; ; idleMs += heldPollMs) {
      this.holds.settle(stream.applied());
      if (idleMs >= idlePollMs || this.holds.oldest !== null) {
        idleMs = 0;
        if ((await this.#look()).size > 0 && stream.mayGoBack()) stream.stop();
      }
      await this.#options.world.clock.sleep(heldPollMs, signal);
    }
  }

  /** Once the stream has stopped, moves its checkpoint back to the tables that are released. Returns false if there are none. */
  async goBack(checkpoints: CheckpointStore, signal: AbortSignal): Promise<boolean> {
    const released = await this.#look();
    const { global } = await checkpoints.load(signal);
    if (released.size === 0 || global === null) return false;
    for (const [key, { target, shard }] of released) {
      // A replacement need not name the shard that waits.
      if (this.#isInstructedAnew(this.holds.causeOf(key) as Cause))
        await this.#update(target, (group) => ({ group: withdraw(group, this.#shard(shard)) }));
    }
    const position = this.holds.release(released, global.position);
    await checkpoints.save({ position, horizon: global.horizon }, [this.holdsStatement()], signal);
    await this.#options.world.faults.at("shard:released");
    return true;
  }

  /** Waits until `goBack` has something to do, or nothing is held. */
  async untilReleased(isStopAsked: () => boolean, signal: AbortSignal): Promise<void> {
    while (!isStopAsked() && this.holds.oldest !== null && (await this.#look()).size === 0)
      await this.#options.world.clock.sleep(heldPollMs, signal);
  }

  /** Rows of held tables are not in the target, however far the stream has read. */
  amend(status: SyncStatus, applied: Position | null): SyncStatus {
    const { lockId, blocker, conflict, statements, groups } = this.#waits;
    if (this.holds.isEmpty || applied === null) return { ...status, unresolvedGroups: groups.filter(({ ddls }) => ddls.length === 0) };
    const sinceMs = [...this.holds.causes(true), ...this.holds.causes(false)].reduce(
      (first, [, { loggedMs }]) => Math.min(first, loggedMs),
      Number.POSITIVE_INFINITY,
    );
    const lagMs = Math.max(1, status.lagMs, this.#options.world.clock.nowMs() - sinceMs);
    const whole = this.holds.wholly(applied);
    return {
      ...status,
      syncerBinlog: formatPosition(whole),
      syncerBinlogGtid: whole.gtidSet?.toString() ?? "",
      synced: false,
      lagMs,
      secondsBehindMaster: Math.ceil(lagMs / 1000),
      blocker: status.blocker ?? blocker,
      lockId,
      blockingDdls: [...status.blockingDdls, ...statements],
      unresolvedGroups: groups,
      blockDdlOwner: conflict === null ? "" : shardName(conflict.shard),
      conflictMessage: conflict?.error.message ?? "",
    };
  }

  /** Reads the locks. Returns the held tables that would get another answer now, each with its present instructions. */
  async #look(): Promise<Map<string, Cause>> {
    const { operators } = this.#options;
    // Before the groups are read, so that these show every hold's question.
    const held = this.holds.causes(true);
    const rules = await this.#store.rules();
    const groups = await this.#store.open();
    const circles = await this.#store.circles(groups, rules);
    for (const circle of circles) await this.#break(circle);
    this.#waits = waitsOf(groups, circles, this.#source, rules);
    const { conflict } = this.#waits;
    // `binlog skip` and `binlog replace` need no position for a conflict, as for an error.
    operators.noteConflict(conflict === null ? null : parsePosition(conflict.shard.waiting.place.position));
    const waiting = new Set(groups.flatMap((group) => stillWaiting(group, this.#source, rules).map(refKey)));
    const released = held.filter(([, cause]) => this.#isInstructedAnew(cause) || !waiting.has(refKey(cause.shard)));
    return new Map(released.map(([key, cause]) => [key, { ...cause, instructions: this.instructionsAt(cause.start) }]));
  }

  /** The next look releases the shard. */
  async #break({ yielding, conflict }: Circle): Promise<void> {
    if (conflict !== null || yielding.waiter.source !== this.#source) return;
    const { world, config } = this.#options;
    world.log.info("a statement runs early, since its lock and another wait for each other", {
      task: config.name,
      shard: shardName(yielding.waiter),
      sql: textOf(yielding.request),
    });
    await this.#update(yielding.group, (group) => ({ group: runEarly(group, yielding) }));
  }

  instructionsAt(start: Cause["start"]): Cause["instructions"] {
    return this.#options.operators.at({ ...start, gtidSet: null }).map(({ kind, sqls }) => ({ kind, sqls }));
  }

  #isInstructedAnew({ start, instructions }: Cause): boolean {
    return JSON.stringify(this.instructionsAt(start)) !== JSON.stringify(instructions);
  }

  async #update<T extends { readonly group: Group }>(target: TableRef, change: (group: Group) => T): Promise<T> {
    const result = await this.#store.update(target, change);
    this.#note(result.group);
    return result;
  }

  #note(group: Group): void {
    const own = group.members.filter(({ source }) => source === this.#source);
    if (own.length === 0) this.#members.delete(refKey(group));
    else this.#members.set(refKey(group), new Map(own.map((member) => [refKey(member), member])));
  }

  #shard({ schema, table }: TableRef): Shard {
    return { source: this.#source, schema, table };
  }
}

const refKey = ({ schema, table }: TableRef): string => keyOf(schema, table);
