/** The servers' `euckr` is code page 949, which adds to EUC-KR the syllables that it lacks, in the order of Unicode. */

const standard = new TextDecoder("euc-kr");
const signs: Readonly<Record<string, string>> = { "\u00a2\u00e6": "€", "\u00a2\u00e7": "®" };
const range = (first: number, last: number) => Array.from({ length: last - first + 1 }, (_, at) => first + at);
let added: ReadonlyMap<string, string> | undefined;

function addedSyllables(): ReadonlyMap<string, string> {
  const known = new Set(
    standard.decode(Buffer.from(range(0xb0, 0xc8).flatMap((lead) => range(0xa1, 0xfe).flatMap((trail) => [lead, trail])))),
  );
  const letters = [...range(0x41, 0x5a), ...range(0x61, 0x7a)];
  const codes = range(0x81, 0xc6).flatMap((lead) =>
    [...letters, ...range(0x81, lead < 0xa1 ? 0xfe : 0xa0)].map((trail) => String.fromCharCode(lead, trail)),
  );
  const missing = range(0xac00, 0xd7a3)
    .map((point) => String.fromCharCode(point))
    .filter((syllable) => !known.has(syllable));
  return new Map(missing.map((syllable, at) => [codes[at] ?? "", syllable]));
}

export function decodeKorean(bytes: Buffer): string {
  return bytes.toString("latin1").replace(/\P{ASCII}[A-Za-z\u0081-\u00fe]?/gu, (code) => {
    added ??= addedSyllables();
    return added.get(code) ?? signs[code] ?? standard.decode(Buffer.from(code, "latin1"));
  });
}
