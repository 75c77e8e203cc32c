import { type DdlStatement, formatPosition, statementRenames, withDefaultSchema } from "@skein/mysql";
import { dmErrors } from "../errors.ts";
import { excerpt } from "../sync/core/excerpt.ts";
import { treatmentOf } from "../sync/ddl/core/statement-treatment.ts";
import { concernedNames } from "../sync/ddl/core/written-statement.ts";
import { type DdlOutcome, merge, nothingDone } from "../sync/ddl/ddl-options.ts";
import { statementKey } from "../sync/ddl/ddl-steps.ts";
import { onlineStatement } from "../sync/online/online-store.ts";
import { onSwappedTable, withToolSession } from "../sync/online/tool-statements.ts";
import { isCreatedByTool } from "../sync/online/tool-steps.ts";
import { checkToolValues } from "../sync/online/tool-values.ts";
import { type StatementPlace, type TableRef, tableName } from "./core/group.ts";
import { dropPart, type Part, partsOf, refOf } from "./core/parts.ts";
import { GroupDdl } from "./group-ddl.ts";
import { PartHolds } from "./part-holds.ts";
import { type LoggedStatement, orElse, type ShardDdlOptions, type TablePart, type Turn } from "./shard-statement.ts";
import { warnOfUnseenTables } from "./unseen-tables.ts";

export class ShardDdl {
  readonly #options: ShardDdlOptions;
  readonly #logged: LoggedStatement;
  readonly #holds: PartHolds;
  readonly #group: GroupDdl;
  #hasWatched = false;

  constructor(options: ShardDdlOptions, logged: LoggedStatement) {
    this.#options = options;
    this.#logged = logged;
    this.#holds = new PartHolds(options, logged);
    this.#group = new GroupDdl(options, logged, this.#holds);
  }

  async run(): Promise<DdlOutcome> {
    const { shards, operators } = this.#options;
    const { place, replicate } = this.#logged;
    const told = operators.at(place.start);
    if (told.every(({ kind }) => kind === "skip") && !this.#concernsShards())
      return shards.holds.standing(null, place) === "due" ? await replicate() : nothingDone;
    const instead = told.find(({ kind }) => kind !== "inject");
    const injected = told.filter(({ kind }) => kind === "inject").flatMap(({ sqls }) => this.#parts(sqls.join(";\n")));
    const own = instead?.kind === "skip" ? orElse([], () => this.#parts()) : this.#parts(instead?.sqls.join(";\n"));
    const outcomes: DdlOutcome[] = [];
    for (const [at, part] of [...injected, ...own].entries()) {
      const isSkipped = instead?.kind === "skip" && at >= injected.length;
      outcomes.push(await this.#part(part, { place: this.#placeOf(at), isSkipped, isWhole: told.length === 0 && own.length === 1 }));
    }
    return merge([...outcomes, { ...nothingDone, statements: this.#holds.hasHeld ? [shards.holdsStatement()] : [] }]);
  }

  /** For a table that turns out to be a tool's. */
  async drop(table: TableRef): Promise<DdlOutcome> {
    const outcome = await this.#group.remove(dropPart(table), { place: this.#placeOf(0), isSkipped: false, isWhole: false });
    return merge([outcome, { ...nothingDone, statements: [this.#options.shards.holdsStatement()] }]);
  }

  #concernsShards(): boolean {
    const { outline, event } = this.#logged;
    const { tables, online } = this.#options;
    if (outline === null || outline.what.endsWith("sequence") || !/^(?:follow|unknown)$/.test(treatmentOf(outline).kind)) return false;
    const names = concernedNames(outline, event.schema);
    if (names.length === 0) return outline.what === "drop database" || outline.orReplace;
    return names.some(({ schema, name }) => tables.isWanted(schema, name) || (online?.classify(name).kind ?? "real") !== "real");
  }

  #parts(sql?: string): Part[] {
    const { online } = this.#options;
    const { event, parse } = this.#logged;
    return parse(sql).flatMap((written) => {
      const statement = withDefaultSchema(written, event.schema);
      const renames = statementRenames(statement).map(({ from, to }) => ({ from: refOf(from), to: refOf(to) }));
      if (renames.some(({ from }) => online?.isToolTable(from.schema, from.table))) online?.checkSwap(renames, excerpt(event.sql));
      return partsOf(statement);
    });
  }

  #placeOf(part: number): StatementPlace {
    const { event, place } = this.#logged;
    const { file, offset } = place.start;
    const location = `position: ${formatPosition(place.start)}, gtid-set: ${event.end.gtidSet?.toString() ?? ""}`;
    return { statement: statementKey(event), part, position: `${file}:${offset}`, location };
  }

  async #part(part: Part, turn: Turn): Promise<DdlOutcome> {
    const { shards } = this.#options;
    if (part.kind === "dropSchema") return await this.#dropSchema(part.schema, part.statements, turn);
    if (part.kind === "other")
      return turn.isSkipped || shards.holds.standing(null, this.#logged.place) !== "due"
        ? nothingDone
        : await this.#group.plainly(part, turn);
    if (!(await this.#holds.isDue(part, turn))) return nothingDone;
    const watched = this.#hasWatched ? nothingDone : await this.#logged.watchTools();
    this.#hasWatched = true;
    return merge([watched, (await this.#toolPart(part, turn)) ?? (await this.#group.run(part, turn))]);
  }

  /** The target's schema stays, since other sources may write to it. */
  async #dropSchema(schema: string, statements: readonly DdlStatement[], turn: Turn): Promise<DdlOutcome> {
    const { shards, charsets, filter } = this.#options;
    if (!filter.schemaAllowed(schema)) return nothingDone;
    const isSkipped = turn.isSkipped || statements.some((statement) => this.#group.isFiltered(statement));
    const outcomes: DdlOutcome[] = [];
    if (!isSkipped && shards.holds.standing(null, this.#logged.place) === "due")
      await warnOfUnseenTables(this.#options, schema, this.#logged.place, this.#logged.signal);
    for (const table of shards.membersIn(schema)) {
      const part = dropPart(table);
      if (await this.#holds.isDue(part, turn)) outcomes.push(await this.#group.run(part, { ...turn, isSkipped, isWhole: false }));
    }
    await charsets.note(schema, null, this.#logged.signal);
    return merge(outcomes);
  }

  /** Null unless the part belongs to an online schema change. Its final swap counts as the ALTER of the real table. */
  async #toolPart(part: TablePart, turn: Turn): Promise<DdlOutcome | null> {
    const { online, shards, target } = this.#options;
    if (online === null) return null;
    const { schema, table } = part.table;
    const { kind, realTable } = online.classify(table);
    const isUnproven = part.kind === "create" && kind === "shadow" && !online.isToolTable(schema, table);
    if (isUnproven && (await this.#isShadow(part.table, { schema, table: realTable }))) online.begin(schema, table);
    const isSwap = part.kind === "rename" && online.isToolRename(schema, table, part.to.table);
    if (!isSwap && !online.isToolTable(schema, table)) return null;
    if (part.kind !== "rename" || kind !== "shadow" || online.classify(part.to.table).kind !== "real")
      return await this.#group.plainly(part, { ...turn, isWhole: false });
    const action = online.handle({ kind: "rename", schema, table, toSchema: part.to.schema, toTable: part.to.table, sql: "" });
    if (action.kind !== "execute") return nothingDone;
    const copying = await withToolSession(this.#options, action, this.#logged.event, this.#logged.signal);
    const statements = action.ddls.flatMap((sql) => {
      const saved = this.#logged.parse(sql).map((statement) => onSwappedTable(this.#options, action, statement));
      const clauses = saved.flatMap(partsOf).flatMap((each) => each.statements);
      for (const clause of clauses) this.#group.noteToolEvent(clause, { ...copying, sql });
      return clauses;
    });
    const swap = { table: { schema: part.to.schema, name: part.to.table }, shadow: { schema, name: table }, statements };
    if (!turn.isSkipped) await checkToolValues(this.#options, swap, this.#logged.event, this.#logged.signal);
    const outcome = await this.#group.run({ kind: "alter", table: part.to, statements }, { ...turn, isWhole: false });
    if (shards.holds.standing(shards.holdKey(part.to), this.#logged.place) === "held") return outcome;
    online.forget(action.record);
    return merge([outcome, { ...nothingDone, statements: [onlineStatement(target, action.record, true)] }]);
  }

  /** Decided at its creation, since it would otherwise become a shard. A merged table cannot be swapped in any other way. */
  async #isShadow(shadow: TableRef, real: TableRef): Promise<boolean> {
    const { shards, definitions } = this.#options;
    const { event, signal } = this.#logged;
    if (shards.member(real) === undefined) return false;
    if (await isCreatedByTool(this.#options, { schema: shadow.schema, name: shadow.table }, event, signal)) return true;
    if (!(await shards.isMerged(real))) return false;
    const problem = `${tableName(shadow)} counts as a tool's table by its name alone, and its rows are not replicated`;
    definitions.warn(problem, () => dmErrors.toolValues([tableName(real), problem]));
    return true;
  }
}
