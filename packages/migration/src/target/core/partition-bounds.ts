/** The values of partitions, in a form that is equal on all servers. */

interface PartitionBound {
  readonly name: string;
  /** Empty for MAXVALUE. */
  readonly bound: string;
  /** A tracked statement may have an expression where servers print its result. */
  readonly isLiteral: boolean;
}

const literals = /'(?:[^'\\]|''|\\.)*'|-?\b(?:0x\w+|\d+|NULL)\b/gi;

export function partitionBounds(partitioning: string): PartitionBound[] {
  return [...partitioning.matchAll(partitionValues)].map(([, quoted, bare = "", relation, list = ""]) => {
    const name = quoted ?? bare;
    if (relation === undefined) return { name, bound: "default", isLiteral: true };
    const values = relation === "IN" ? listedValues(list) : valuesIn(list);
    const bound = relation === "IN" ? `in ${values.toSorted().join()}` : `< ${values.join()}`;
    return { name, bound: values.length === 0 ? "" : bound, isLiteral: /^\([\s(),]*$/.test(list.replaceAll(literals, "")) };
  });
}

const valuesIn = (text: string): string[] => (text.match(literals) ?? []).map(partitionValue);

/** The values of a tuple stay together. */
function listedValues(list: string): string[] {
  const tuples = /^\(\s*\(/.test(list) ? list.match(/\((?:'(?:[^'\\]|''|\\.)*'|[^'()])*\)/g) : null;
  return tuples?.map(valuesIn).map((values) => (values.length === 1 ? values.join() : `(${values.join()})`)) ?? valuesIn(list);
}

const partitionValues =
  /\bPARTITION (?:`((?:[^`]|``)+)`|([^\s`]+)) (?:DEFAULT\b|VALUES (IN|LESS THAN) ?)(\((?:'(?:[^'\\]|''|\\.)*'|[^'()]|\((?:'(?:[^'\\]|''|\\.)*'|[^'()])*\))*\))?/g;

/** Servers print a date either as it was written or in full, and unusual text in hex or with their own escapes. */
function partitionValue(literal: string): string {
  if (/^0x|[^ -~]|[\\?]|.'./.test(literal)) return "some text";
  if (!/^'\d[-\d :./]*'$/.test(literal)) return literal;
  const digits = literal.replaceAll(/(?<=[- :/])\d(?!\d)/g, "0$&").replaceAll(/\D/g, "");
  const [, year, month, day, time = ""] = /^(\d{4})(\d\d)(\d\d)(\d*?)0*$/.exec(digits) ?? [];
  return year === undefined ? literal : `${year}-${month}-${day} ${time}`.trim();
}

/** Such as `4 partitions`, for each level that is spread by a hash. Servers print either their number or their list. */
export function hashedPartitions(partitioning: string): string[] {
  const code = partitioning.replaceAll(/'(?:[^'\\]|''|\\.)*'|`[^`]*`/g, "x");
  const listed = (word: string) => code.match(new RegExp(`[(,]\\s*${word}\\s`, "gi"))?.length ?? 0;
  const stated = (word: string) => Number(new RegExp(`\\b${word}S (\\d+)`, "i").exec(code)?.[1] ?? 1);
  if (/^\s*(?:LINEAR|HASH|KEY)/i.test(code)) return [`${listed("PARTITION") || stated("PARTITION")} partitions`];
  return /\bSUBPARTITION BY\b/i.test(code)
    ? [`${listed("SUBPARTITION") / listed("PARTITION") || stated("SUBPARTITION")} subpartitions`]
    : [];
}
