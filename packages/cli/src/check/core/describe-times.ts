export interface Timed {
  readonly name: string;
  readonly ms: number;
}

const slowFileCountMax = 20;

/** The lines that show where the time of a run went. */
export function describeTimes(suites: readonly Timed[], files: readonly Timed[]): string[] {
  const row = ({ name, ms }: Timed) => `${(ms / 1000).toFixed(1).padStart(8)} s  ${name}`;
  const slowest = files.toSorted((a, b) => b.ms - a.ms).slice(0, slowFileCountMax);
  const total = { name: "in all", ms: suites.reduce((sum, { ms }) => sum + ms, 0) };
  return [...(slowest.length > 0 ? ["slowest files:", ...slowest.map(row)] : []), "time of each suite:", ...[...suites, total].map(row)];
}
