/** Holds or ends a binlog stream, only ever between two transactions. */
import type { BinlogEvent, Position } from "@skein/mysql";
import type { StreamGate } from "../sync/run/unit-parts.ts";
import type { Throttle } from "./throttle.ts";

/** Asked between transactions. `next` is the first event of the following one, if that has arrived. */
export type IsEnd = (position: Position, next: BinlogEvent | null) => boolean;

export function createGate(throttle: Pick<Throttle, "isHolding" | "pace"> | null, isEnd: IsEnd | null): StreamGate {
  if (throttle === null && isEnd === null) return (stream) => stream;
  return async function* (stream, start, signal) {
    let position = start;
    let isInside = false;
    if (isEnd?.(position, null)) return;
    for await (const events of stream) {
      let from = 0;
      for (const [at, event] of events.entries()) {
        if (!isInside && (event.kind === "gtid" || event.kind === "query")) {
          if (isEnd?.(position, event)) return yield events.slice(from, at);
          if (throttle?.isHolding) {
            yield events.slice(from, at);
            from = at;
            await throttle.pace(signal);
          }
          isInside = true;
        }
        if (event.endsTransaction) isInside = false;
        if (isInside || event.end.file === "") continue;
        position = event.end;
        if (isEnd?.(position, null)) return yield events.slice(from, at + 1);
      }
      yield events.slice(from);
    }
  };
}
