/** Compares a table as the source and the target show it now. Their sessions must be in "bytes" mode and one time zone. */

import { type CodedError, isCodedError } from "@skein/base";
import {
  type Connection,
  dialectOf,
  findColumn,
  outlineStatement,
  parseCreateTable,
  quoteTable,
  quoteText,
  renameInText,
  type TableDefinition,
} from "@skein/mysql";
import { unmigratedStorage } from "../check/core/storage-risks.ts";
import type { ExactDefaults } from "../copy/core/create-text.ts";
import { readExactDefaults } from "../copy/source/exact-defaults.ts";
import { dmErrors } from "../errors.ts";
import { withoutExtracted } from "../extracted/core/columns.ts";
import { type Router, withRoutedReferences } from "../filter/core/router.ts";
import type { PlaceName } from "../sync/ddl/core/written-statement.ts";
import type { NameFolding } from "../sync/ddl/server-defaults.ts";
import {
  crossShardCascades,
  definitionDifferences,
  type Families,
  keyOrderDifferences,
  parentDifferences,
  unionDifferences,
} from "../target/core/definition-differences.ts";
import { hasEmoji, isShortText, printedText } from "../target/core/emoji.ts";
import { bytesOf } from "../target/core/meta-tables.ts";
import { shownTable, tableText } from "../target/core/shown-table.ts";
import { showCreateTable } from "../target/show-create.ts";
import { nullWhenClosed } from "../target/target-errors.ts";
import { keyCollationDifferences, keyCollationDoubts, readKeyCollations } from "./key-collations.ts";

export interface Shown {
  readonly flavor: Connection["flavor"];
  readonly text: string;
  readonly definition: TableDefinition;
  /** Null if the server does not tell. */
  readonly exactDefaults: ExactDefaults | null;
  readonly keyCollations: readonly string[] | null;
}

export interface ComparedDefinition {
  /** The target's table, without the columns that a route fills. Null if it has none. */
  readonly there: TableDefinition | null;
  readonly warning: CodedError | null;
  /** What the definitions leave open. */
  readonly doubts: readonly CodedError[];
  /** How the table is stored differently by design. */
  readonly storageNotes: readonly string[];
}

/** How the source's tables and collations are called in the target. */
export interface TargetNames extends Pick<Families, "formerCollations" | "isWayBack"> {
  readonly router: Router;
  readonly foldName: NameFolding;
}

export async function compareDefinition(
  own: Shown,
  target: Connection,
  { router, foldName, formerCollations: former, isWayBack }: TargetNames,
  signal: AbortSignal,
): Promise<ComparedDefinition> {
  const { schema, name } = own.definition;
  const differs = (differences: readonly string[]) => dmErrors.definitionDiffers([quoteTable(schema, name), differences]);
  const route = router.route(schema, name);
  const other = await showTable(target, { schema: route.schema, name: route.table }, signal);
  if (other === null)
    return {
      there: null,
      warning: differs([`${quoteTable(route.schema, route.table)} is missing or unreadable`]),
      doubts: [],
      storageNotes: [],
    };
  const there = withoutExtracted(other.definition, route);
  // The old side may have several that MySQL replaces by the same one.
  const formerCollations = former?.filter((collation) => other.text.includes(collation));
  const differences = definitionDifferences(withRoutedSequences(own, router), there, {
    source: own.flavor,
    target: dialectOf(target),
    formerCollations,
    isWayBack,
  });
  const routed = withRoutedReferences(own.definition, router);
  differences.push(
    ...parentDifferences(routed, there, foldName),
    ...unionDifferences(routed, there, foldName),
    ...crossShardCascades(own.definition, other.definition, router),
  );
  if (differences.length === 0)
    differences.push(...unprintedDifferences(own, other), ...keyCollationDifferences(own.keyCollations, other.keyCollations));
  // Each family sorts keys by its own rules.
  if (differences.length === 0 && own.flavor === target.flavor && !target.isTiDB)
    differences.push(...keyOrderDifferences(own.text, other.text));
  const doubts = own.flavor === "mysql" && own.keyCollations === null ? keyCollationDoubts(own.definition, other.keyCollations) : [];
  const alike = unmigratedStorage(other.text);
  const storageNotes = unmigratedStorage(own.text).filter((note) => !alike.includes(note));
  return { there, warning: differences.length === 0 ? null : differs(differences), doubts, storageNotes };
}

function withRoutedSequences({ flavor, text, definition }: Shown, router: Router): TableDefinition {
  if (!/\b(?:next|last|set)val\(/.test(text)) return definition;
  const routed = renameInText(text, outlineStatement(text, { flavor })?.names ?? [], ({ role, schema = definition.schema, name }) => {
    if (role !== "sequence") return null;
    const route = router.route(schema, name);
    return quoteTable(route.schema, route.table);
  });
  return parseCreateTable(routed, { flavor, schema: definition.schema });
}

/** In the digits and characters of defaults that servers do not print. */
function unprintedDifferences(source: Shown, target: Shown): string[] {
  if (source.exactDefaults === null || target.exactDefaults === null) return [];
  return source.definition.columns.flatMap(({ name, type }) => {
    const [own, other] = [exactDefault(source, name), exactDefault(target, name)];
    if (own === null || other === null || own === other || (type.name !== "float" && !hasEmoji(own + other) && !own.includes("?")))
      return [];
    return `column ${name}: default is ${own} in the source and ${other} in the target`;
  });
}

/** Null unless it is a literal of a FLOAT or a short text. */
function exactDefault({ definition, exactDefaults }: Shown, name: string): string | null {
  const exact = exactDefaults?.get(name);
  const column = findColumn(definition.columns, name);
  if (column?.type.name === "float") return String(exact ?? "rounded");
  if (column === undefined || !isShortText(column) || !/^(?:'|0x)/.test(column.defaultSql ?? "")) return null;
  return quoteText(String(exact ?? printedText(column)));
}

/** Null for a view, a table that is gone, or one that cannot be read. */
export async function showTable(server: Connection, { schema, name }: PlaceName, signal: AbortSignal): Promise<Shown | null> {
  const result = await showCreateTable(server, bytesOf(quoteTable(schema, name)), signal).catch(nullWhenClosed);
  const shown = result && tableText(result);
  if (shown === null) return null;
  const text = shownTable(shown);
  let definition: TableDefinition;
  try {
    definition = parseCreateTable(text, { flavor: server.flavor, schema });
  } catch (error) {
    // It must not hold up the other tables. Replication stops at its first row.
    if (isCodedError(error)) return null;
    throw error;
  }
  const exactDefaults = await readExactDefaults(server, definition, signal).catch(nullWhenClosed);
  const keyCollations = await readKeyCollations(server, definition, signal).catch(nullWhenClosed);
  return { flavor: server.flavor, text, definition, exactDefaults, keyCollations };
}
