/** Runs `make` on the first call and shares its result. Setup then happens when a case first needs it, so `--case` skips the rest. */
export function once<Result>(make: () => Promise<Result>): () => Promise<Result> {
  let made: Promise<Result> | undefined;
  return () => (made ??= make());
}
