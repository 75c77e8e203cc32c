import { unlessAborted } from "@skein/base";

export const abortable = <T>(work: Promise<T>, signal: AbortSignal | undefined): Promise<T> =>
  signal === undefined ? work : unlessAborted(work, signal);
