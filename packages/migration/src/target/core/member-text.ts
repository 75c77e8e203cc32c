/** What a server prints for an ENUM's number or a SET's bits. Rows hold the number where the text would be ambiguous. */
export function memberText(
  { name, members = [] }: { readonly name: string; readonly members?: readonly string[] | undefined },
  number: bigint,
): string {
  if (name === "enum") return members[Number(number) - 1] ?? "";
  return members.filter((_, at) => (number >> BigInt(at)) & 1n).reduce((text, member) => (text === "" ? member : `${text},${member}`), "");
}
