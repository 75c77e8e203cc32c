/** Metrics of a worker's relay logs. */
import type { World } from "@skein/base";
import { parseBinlogFileName } from "@skein/mysql";
import { Counter, Gauge, type Registry } from "prom-client";
import type { Relay } from "./relay.ts";

/** Returns the function that refreshes them. */
export function registerRelayMetrics(world: World, registry: Registry): (relays: ReadonlyMap<string, Relay>) => Promise<void> {
  const about = (name: string, help: string, ...labels: string[]) => ({
    name: `dm_relay_${name}`,
    help,
    labelNames: [...labels, "source_id"],
    registers: [registry],
  });
  const position = new Gauge(about("binlog_pos", "offset in the binlog file", "node"));
  const file = new Gauge(about("binlog_file", "number of the binlog file", "node"));
  const subfolder = new Gauge(about("sub_dir_index", "number of the current subfolder", "node", "uuid"));
  const space = new Gauge(about("space", "bytes on the relay log's disk", "type"));
  const damaged = new Counter(about("data_corruption", "files that could not be read"));
  const written = new Counter(about("write_size_sum", "bytes written"));
  const failures = new Counter(about("exit_with_error_count", "failed attempts to pull the binlog", "resumable_err"));

  return async (relays) => {
    const looks = [...relays].map(async ([source_id, relay]) => {
      const { segment, counts } = relay;
      const disk = segment === null ? null : await world.disk.freeSpace(segment.path).catch(() => null);
      return { source_id, segment, counts, disk, master: await relay.sourceEnd() };
    });
    const seen = await Promise.all(looks);
    for (const metric of [position, file, subfolder, space, damaged, written, failures]) metric.reset();
    for (const { source_id, segment, counts, disk, master } of seen) {
      written.inc({ source_id }, counts.writtenBytes);
      failures.inc({ source_id, resumable_err: "true" }, counts.failures);
      if (segment === null || disk === null) continue;
      damaged.inc({ source_id }, segment.damaged.size);
      subfolder.set({ source_id, node: "relay", uuid: segment.name }, Number(segment.name.split(".")[1]));
      space.set({ source_id, type: "capacity" }, disk.totalBytes);
      space.set({ source_id, type: "available" }, disk.availableBytes);
      for (const [node, end] of Object.entries({ master, relay: segment.end })) {
        if (end === null) continue;
        position.set({ source_id, node }, end.offset);
        file.set({ source_id, node }, parseBinlogFileName(end.file)?.sequence ?? 0);
      }
    }
  };
}
