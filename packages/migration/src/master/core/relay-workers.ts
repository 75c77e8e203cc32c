/** Workers named in `start-relay`. Each serves that source only, and is first in line when the source needs a worker. */
import { dmErrors } from "../../errors.ts";
import { keys } from "../../wire/keys.ts";
import type { Work } from "./bindings.ts";
import { relayWorkersOf, sourcesOfWorker } from "./scheduler-state.ts";

export interface RelaySwitch {
  readonly source: string;
  readonly toml: string;
  readonly workers: readonly string[];
  readonly isOn: boolean;
}

export function switchRelay({ draft, operations }: Work, { source, toml, workers, isOn }: RelaySwitch): void {
  if (!draft.sources.has(source)) throw dmErrors.sourceMissing([source]);
  for (const worker of workers) {
    if (!draft.workers.has(worker)) throw dmErrors.workerMissing([worker]);
    const relayed = draft.relays.get(worker) ?? source;
    if (relayed !== source) throw (isOn ? dmErrors.relayWorkersOtherSource : dmErrors.relayWorkersWrong)([[worker], [relayed]]);
    const key = keys.relayWorker(worker);
    if (isOn) {
      const others = sourcesOfWorker(draft, worker).filter((each) => each !== source);
      if (others.length > 0) throw dmErrors.relayWorkersBound([[worker], others]);
      draft.relays.set(worker, source);
      operations.push({ op: "put", key, value: source });
    } else {
      draft.relays.delete(worker);
      operations.push({ op: "delete", select: { key } });
    }
  }
  draft.sources.set(source, toml);
  operations.push({ op: "put", key: keys.source(source), value: toml });
  // A pause outlasts neither the relay nor a new start.
  if (isOn || relayWorkersOf(draft, source).length === 0) operations.push({ op: "delete", select: { key: keys.relayStage(source) } });
}
