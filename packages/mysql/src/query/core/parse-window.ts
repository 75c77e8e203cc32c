/** ORDER BY lists and window specifications. */
import type { Frame, FrameBound, OrderItem, Window } from "./ast.ts";
import { parseInterval } from "./parse-interval.ts";
import type { SqlCursor } from "./sql-cursor.ts";

export function parseOrderBy(cursor: SqlCursor): OrderItem[] {
  if (!cursor.eat("ORDER")) return [];
  cursor.expect("BY");
  return cursor.list(() => ({ expression: cursor.expression(), descending: cursor.eatOneOf("ASC", "DESC") === "DESC" }));
}

export function parseWindow(cursor: SqlCursor): Window {
  if (!cursor.at("(")) return { base: cursor.identifier("a window"), partitionBy: [], orderBy: [], frame: undefined };
  return cursor.inParentheses(() => ({
    base: cursor.atIdentifier() ? cursor.identifier("a window name") : undefined,
    partitionBy: cursor.eat("PARTITION", "BY") ? cursor.list(() => cursor.expression()) : [],
    orderBy: parseOrderBy(cursor),
    frame: cursor.at(")") ? undefined : parseFrame(cursor),
  }));
}

function parseFrame(cursor: SqlCursor): Frame {
  cursor.refuse("GROUPS");
  const unit = cursor.expectOneOf("ROWS", "RANGE") === "ROWS" ? "rows" : "range";
  const hasEnd = cursor.eat("BETWEEN");
  const start = parseBound(cursor);
  if (hasEnd) cursor.expect("AND");
  const end: FrameBound = hasEnd ? parseBound(cursor) : { kind: "currentRow" };
  cursor.refuse("EXCLUDE");
  return { unit, start, end };
}

function parseBound(cursor: SqlCursor): FrameBound {
  if (cursor.eat("CURRENT", "ROW")) return { kind: "currentRow" };
  if (cursor.eat("UNBOUNDED", "PRECEDING")) return { kind: "unboundedPreceding" };
  if (cursor.eat("UNBOUNDED", "FOLLOWING")) return { kind: "unboundedFollowing" };
  if (cursor.peek().kind !== "number" && !cursor.atOneOf("?", "INTERVAL")) cursor.fail("expected a frame boundary");
  const [offset, intervalUnit] = cursor.at("INTERVAL") ? parseInterval(cursor) : [cursor.expression()];
  return {
    kind: cursor.expectOneOf("PRECEDING", "FOLLOWING") === "PRECEDING" ? "preceding" : "following",
    offset,
    ...(intervalUnit && { intervalUnit }),
  };
}
