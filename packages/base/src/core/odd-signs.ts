/** Lookalike characters that editors, mail clients and web pages substitute for spaces and quotes. */

/** A hint about hard-to-see characters, to append to a syntax error; "" if there are none. */
export function oddSignHint(text: string, line: number): string {
  // the parser may not notice until the next line
  const lines = text
    .split("\n")
    .slice(Math.max(0, line - 2), line)
    .join("\n");
  if (/[\u00a0\u202f\u2007\u3000]/.test(lines)) return "; replace the no-break space or wide space with a plain one";
  if (/[\u201c-\u201f\u2018-\u201b]/.test(lines)) return '; there are typographic quotes: write "';
  return /^\s*```/m.test(lines) ? "; remove the line with ```" : "";
}

/** `“pw”`: the quotes would become part of the value, which is almost certainly unintended. */
export function isTypographicallyQuoted(text: string): boolean {
  return /^[\u201c-\u201f\u2018-\u201b][^]*[\u201c-\u201f\u2018-\u201b]$/.test(text);
}
