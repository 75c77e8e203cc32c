/** Privileges that the copy needs at the source. */
import { quoteTable, type ServerFlavor, type TableDefinition } from "@skein/mysql";
import { chunkKey } from "../../copy/core/chunk-plan.ts";
import type { Consistency } from "../../copy/core/extra-args.ts";
import { isLoggedInPart } from "../../copy/core/row-image.ts";
import { hasRowsWithoutTransactions, needsOneMoment } from "../../copy/core/row-rules.ts";
import type { Grants } from "./grants.ts";

const namesMax = 20;

interface CopyFacts {
  readonly flavor: ServerFlavor;
  /** Null if not requested. */
  readonly consistency: Consistency | null;
  /** The binlog includes the rows changed by cascades. */
  readonly logsCascades: boolean;
  /** `binlog_row_image`; FULL by default. */
  readonly rowImage?: string;
  /** The rows go to files. */
  readonly isDump?: boolean;
  readonly tables: readonly { readonly schema: string; readonly table: string; readonly definition: TableDefinition | null }[];
}

/** One sentence per problem; empty if the account may copy. */
export function lackingForCopy(
  grants: Grants,
  { flavor, consistency, logsCascades, rowImage = "FULL", isDump = false, tables }: CopyFacts,
): string[] {
  const lacking: string[] = [];
  const unreadable = tables.filter(({ schema, table }) => !grants.has("SELECT", schema, table));
  if (unreadable.length > 0)
    lacking.push(`lack of SELECT privilege: {${listed(unreadable.map((one) => quoteTable(one.schema, one.table)))}}; `);

  const mayFlush = grants.has("RELOAD") || grants.has("FLUSH_TABLES");
  // MySQL does not report a snapshot's position, so the copy must either see pending commits or block them.
  if (flavor === "mysql" && !mayFlush && !grants.has("PROCESS")) lacking.push("lack of PROCESS global (*.*) privilege; ");
  if (consistency === "none") return lacking;

  const ofOneMoment =
    consistency === null ? tables.filter(({ definition }) => needsSnapshot(definition, flavor, logsCascades, rowImage)) : tables;
  const schemas = [...new Set(ofOneMoment.map(({ schema }) => schema))].filter((schema) => !grants.has("LOCK TABLES", schema));
  // MariaDB reports the positions of snapshots, and can do without a lock.
  const doesWithoutLock = flavor === "mariadb" && (consistency === null || consistency === "auto");
  // The copy locks tables of engines without snapshots for as long as it reads them, which no global lock may replace.
  const isLocked = ({ definition }: CopyFacts["tables"][number]) =>
    !isDump && definition !== null && hasRowsWithoutTransactions(definition);
  const locked =
    consistency === "lock" ? schemas : schemas.filter((schema) => ofOneMoment.some((one) => one.schema === schema && isLocked(one)));
  if (locked.length > 0) lacking.push(`lack of LOCK TABLES privilege: {${listed(locked.map((schema) => `\`${schema}\`.*`))}}; `);
  if (consistency !== "lock" && !mayFlush && !doesWithoutLock && (consistency === "flush" || schemas.length > 0)) {
    lacking.push("lack of RELOAD global (*.*) privilege; ");
  }
  return lacking;
}

function needsSnapshot(definition: TableDefinition | null, flavor: ServerFlavor, logsCascades: boolean, rowImage: string): boolean {
  if (definition === null) return false;
  const carries = (action: string | undefined) => /^(?:CASCADE|SET NULL|SET DEFAULT)$/i.test(action ?? "");
  const isJoined = definition.foreignKeys.some(({ onDelete, onUpdate }) => carries(onDelete) || carries(onUpdate));
  return (
    (isJoined && !logsCascades) || isLoggedInPart(definition, rowImage) || needsOneMoment(definition, chunkKey(definition, flavor) !== null)
  );
}

const listed = (names: readonly string[]) => `${names.slice(0, namesMax).join(", ")}${names.length > namesMax ? ", …" : ""}`;
