/** The recent course of a lag, kept by a server so that its graph is there when the page is opened. */

export interface DurationSample {
  /** Unix seconds. */
  readonly time: number;
  /** The highest value of its interval; -1 if nothing was measured. */
  readonly seconds: number;
}

const intervalS = 5;
const spanS = 15 * 60;

/** Returns the history with one more measurement. */
export function withSample(history: readonly DurationSample[], nowMs: number, seconds: number): readonly DurationSample[] {
  const time = Math.floor(nowMs / 1000 / intervalS) * intervalS;
  const last = history.at(-1);
  if (last?.time === time && last.seconds >= seconds) return history;
  return [...history.filter((each) => each.time < time && each.time >= time - spanS), { time, seconds }];
}
