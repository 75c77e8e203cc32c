const factor = Number(process.env["SKEIN_SEEDS_FACTOR"] ?? "1");

/** Whether this is `./skein test --long`. */
export const isLong = factor > 1;

/**
 * Seeds of a test. The default run always uses the same ones, so that its result depends on the code alone. The long run multiplies
 * `fresh`, which may be a fraction for slow tests, and draws new seeds each time. `SKEIN_SEED=123` runs just that one.
 * Put the seed into the test's name: `test.each(seeds({ fixed: 20, fresh: 5 }))("…, seed %i", …)`.
 */
export function seeds(counts: { readonly fixed: number; readonly fresh?: number }): number[] {
  const only = process.env["SKEIN_SEED"];
  if (only !== undefined) return [Number(only)];
  const fixed = Array.from({ length: counts.fixed }, (_, index) => index + 1);
  const base = isLong ? Date.now() % 1_000_000_000 : 0;
  const fresh = Array.from(
    { length: Math.round((counts.fresh ?? 0) * factor) },
    (_, index) => 1_000_000 + ((base + index * 7919) % 1_000_000_000),
  );
  return [...fixed, ...fresh];
}

/** The command that reproduces a failed run. */
export function repeatCommand(seed: number, testFile: string): string {
  return `SKEIN_SEED=${seed} vitest run ${testFile}`;
}
