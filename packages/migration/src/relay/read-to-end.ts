import type { World } from "@skein/base";
import { type BinlogEvent, type BinlogStreamOptions, type MysqlEndpoint, openBinlogStream } from "@skein/mysql";

/** A look into the source's binlog, up to its present end. It displaces no replica, and does not reconnect. */
export function readToEnd(
  world: World,
  endpoint: MysqlEndpoint,
  from: Pick<BinlogStreamOptions, "start" | "by" | "signal">,
): AsyncIterable<readonly BinlogEvent[]> {
  return openBinlogStream(world, endpoint, { ...from, serverId: 0, untilEnd: true, retryCountMax: 0 });
}
