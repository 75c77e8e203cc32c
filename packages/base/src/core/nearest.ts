/** The closest match for a misspelt word; null if nothing is close. */
export function nearestWord(word: string, known: Iterable<string>, editsMax = Math.max(1, Math.floor(word.length / 3))): string | null {
  const plain = (text: string) => text.toLowerCase().replaceAll("_", "-");
  const given = plain(word);
  let best: string | null = null;
  let bestDistance = editsMax + 1;
  for (const each of known) {
    const distance = editDistance(given, plain(each), bestDistance);
    if (distance < bestDistance) [best, bestDistance] = [each, distance];
  }
  return best;
}

/** Edit distance, including transpositions, capped at `limit`. */
function editDistance(a: string, b: string, limit: number): number {
  if (Math.abs(a.length - b.length) >= limit) return limit;
  let [before, last] = [[] as number[], Array.from({ length: b.length + 1 }, (_each, at) => at)];
  for (let i = 1; i <= a.length; i++) {
    const row = [i];
    for (let j = 1; j <= b.length; j++) {
      const cost = a[i - 1] === b[j - 1] ? 0 : 1;
      let least = Math.min((last[j] as number) + 1, (row[j - 1] as number) + 1, (last[j - 1] as number) + cost);
      if (i > 1 && j > 1 && a[i - 1] === b[j - 2] && a[i - 2] === b[j - 1]) least = Math.min(least, (before[j - 2] as number) + 1);
      row.push(least);
    }
    [before, last] = [last, row];
  }
  return Math.min(limit, last[b.length] as number);
}
