/** Those of MariaDB's `gtids` that are not in a `gtid_binlog_state`. It has the last of each server, so equal numbers of two are told apart. */
export function beyondBinlogState(gtids: string, state: string): string[] {
  const logged = lastNumbersOf(state);
  return entriesOf(gtids).flatMap(({ gtid, origin, number }) => (number > (logged.get(origin) ?? 0n) ? gtid : []));
}

/** By `domain-server`. */
export const lastNumbersOf = (state: string): Map<string, bigint> =>
  new Map(entriesOf(state).map(({ origin, number }) => [origin, number]));

const entriesOf = (text: string) =>
  Array.from(text.matchAll(/(\d+-\d+)-(\d+)/g), ([gtid, origin = "", number = "0"]) => ({ gtid, origin, number: BigInt(number) }));
