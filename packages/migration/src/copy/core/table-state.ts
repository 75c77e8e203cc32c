/**
 * Where a source table is in the full copy, and what a worker takes next.
 *
 *   parked ──release──▶ waiting ──take──▶ held ──read──▶ chunks ──end──▶ ending ──finish──▶ finished
 *     ▲                    ▲                               │                ▲ │                │
 *     │                    │                               └─break─▶ broken─┘ │                │
 *     │                    └──────────────────again───────────────────────────┘                │
 *     └────────────────────park: it is read in a snapshot with others, and that begins (again)─┘
 */
import type { Stretch } from "./chunk-plan.ts";

export type TableState =
  /** Until it is known whether it needs a snapshot, and until that is there. */
  | { readonly kind: "parked" }
  | { readonly kind: "waiting" }
  /** A worker is taking its watermark and preparing the target table. */
  | { readonly kind: "held" }
  | ChunksState
  /** It was altered or lost its snapshot, and restarts once its active chunks finish. */
  | { readonly kind: "broken"; readonly running: number }
  /** All rows are read, and a worker is finishing it. */
  | { readonly kind: "ending" }
  | { readonly kind: "finished" };

/** Copied by any number of workers at once. */
export interface ChunksState {
  readonly kind: "chunks";
  /** Not cut into chunks yet. */
  readonly left: readonly Stretch[];
  /** Only one worker computes chunk bounds at a time. */
  readonly isCutting: boolean;
  /** Active chunks, including the one whose bounds are being computed. */
  readonly running: number;
}

export type TableEvent =
  | { readonly kind: "park" }
  | { readonly kind: "release" }
  | { readonly kind: "take" }
  | { readonly kind: "readInChunks"; readonly left: readonly Stretch[] }
  /** Its worker reads it in a single pass. */
  | { readonly kind: "readWhole" }
  | { readonly kind: "cut" }
  /** The chunk is cut; `left` is what remains after it. */
  | { readonly kind: "cutDone"; readonly left: readonly Stretch[] }
  | { readonly kind: "chunkDone" }
  /** The current attempt cannot continue. */
  | { readonly kind: "break" }
  | { readonly kind: "end" }
  | { readonly kind: "again" }
  | { readonly kind: "finish" };

/** Throws when the event cannot come in this state: a bug of the caller. */
export function nextState(state: TableState, event: TableEvent): TableState {
  switch (event.kind) {
    case "park":
      if (state.kind !== "chunks" && state.kind !== "broken") return { kind: "parked" };
      break;
    case "release":
      if (state.kind === "parked") return { kind: "waiting" };
      break;
    case "take":
      if (state.kind === "waiting") return { kind: "held" };
      break;
    case "readInChunks":
      if (state.kind === "held") return { kind: "chunks", left: event.left, isCutting: false, running: 0 };
      break;
    case "readWhole":
      if (state.kind === "held") return { kind: "chunks", left: [], isCutting: false, running: 1 };
      break;
    case "cut":
      if (state.kind === "chunks" && !state.isCutting) return { ...state, isCutting: true, running: state.running + 1 };
      break;
    case "cutDone":
      if (state.kind === "chunks" && state.isCutting) return { ...state, isCutting: false, left: event.left };
      if (state.kind === "broken") return state;
      break;
    case "chunkDone":
      if (state.kind === "chunks" || state.kind === "broken") return { ...state, running: state.running - 1 };
      break;
    case "break":
      if (state.kind === "held") return { kind: "broken", running: 0 };
      if (state.kind === "chunks" || state.kind === "broken") return { kind: "broken", running: state.running - 1 };
      break;
    case "end":
      if (isCopied(state)) return { kind: "ending" };
      break;
    case "again":
      if (state.kind === "held" || state.kind === "ending") return { kind: "waiting" };
      break;
    case "finish":
      if (state.kind === "held" || state.kind === "ending") return { kind: "finished" };
      break;
  }
  throw new Error(`a table that is ${state.kind} has no ${event.kind}`);
}

/** Nothing is left to cut and nothing is in progress, or it cannot continue. */
function isCopied(state: TableState): boolean {
  return (state.kind === "broken" || (state.kind === "chunks" && state.left.length === 0)) && state.running === 0;
}

/** None of its rows remain to be read. */
export function isRead(state: TableState): boolean {
  return state.kind === "finished" || state.kind === "ending" || (state.kind === "chunks" && isCopied(state));
}

export type NextWork<T> =
  | { readonly kind: "begin" | "chunk" | "end"; readonly table: T }
  | { readonly kind: "wait" }
  /** Every table is finished or parked, or waits for a snapshot that is yet to open or for the next round. */
  | { readonly kind: "done" };

/**
 * What a worker does next: rows of the table with the fewest chunks in progress, so that writes spread over tables; when none are
 * left, or for a builder, the end of a table whose rows are all there.
 *
 * @param turnOf the lower the sooner; null if its rows cannot be read now
 */
export function nextWork<T extends { readonly state: TableState }>(
  tables: readonly T[],
  takes: "rows first" | "indexes",
  turnOf: (table: T) => number | null,
): NextWork<T> {
  let rows: T | null = null;
  let bestTurn = Number.POSITIVE_INFINITY;
  let fewest = Number.POSITIVE_INFINITY;
  let copied: T | null = null;
  let isOpen = false;
  for (const table of tables) {
    const { state } = table;
    if (state.kind === "finished" || state.kind === "parked") continue;
    if (state.kind === "waiting" && turnOf(table) === null) continue;
    isOpen = true;
    if (isCopied(state)) copied ??= table;
    const hasRows = state.kind === "waiting" || (state.kind === "chunks" && !state.isCutting && state.left.length > 0);
    if (!hasRows || takes === "indexes") continue;
    const running = state.kind === "chunks" ? state.running : 0;
    const turn = turnOf(table);
    if (turn === null || turn > bestTurn || (turn === bestTurn && running >= fewest)) continue;
    rows = table;
    bestTurn = turn;
    fewest = running;
  }
  if (rows !== null) return { kind: rows.state.kind === "waiting" ? "begin" : "chunk", table: rows };
  if (copied !== null) return { kind: "end", table: copied };
  return { kind: isOpen ? "wait" : "done" };
}
