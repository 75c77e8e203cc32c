/** The AUTO_INCREMENT counter in the text of SHOW CREATE TABLE. */

/** A comment or a name may have the same words. */
const quotedOrCounter = /'(?:[^'\\]|\\.)*'|`[^`]*`| AUTO_INCREMENT=(\d+)/gs;

const optionsAt = (create: string) => Math.max(0, create.lastIndexOf("\n)"));

/** The number that the next row gets; 0 if the text does not say. */
export function nextNumberOf(create: string): bigint {
  const found = create.slice(optionsAt(create)).matchAll(quotedOrCounter);
  return BigInt(found.find((match) => match[1] !== undefined)?.[1] ?? 0);
}

export function withoutNextNumber(create: string): string {
  const at = optionsAt(create);
  return create.slice(0, at) + create.slice(at).replaceAll(quotedOrCounter, (text, number) => (number === undefined ? text : ""));
}
