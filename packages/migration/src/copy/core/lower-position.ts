import { comparePositions, gtidSetContains, gtidSetIntersect, type Position } from "@skein/mysql";

/** The position from which replication covers both. A failover during the copy changes the file names, so GTIDs take precedence. */
export function lowerPosition(a: Position, b: Position): Position {
  const first = comparePositions(a, b) <= 0 ? a : b;
  if (a.gtidSet === null || b.gtidSet === null) return first;
  const [isBelow, isAbove] = [gtidSetContains(b.gtidSet, a.gtidSet), gtidSetContains(a.gtidSet, b.gtidSet)];
  if (isBelow === isAbove) return isBelow ? first : { ...first, gtidSet: gtidSetIntersect(a.gtidSet, b.gtidSet) };
  return isBelow ? a : b;
}
