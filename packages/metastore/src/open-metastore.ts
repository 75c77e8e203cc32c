import type { World } from "@skein/base";
import { type EmbeddedOptions, openEmbeddedMetastore } from "./embedded/embedded-metastore.ts";
import { type EtcdOptions, openEtcdMetastore } from "./etcd/etcd-metastore.ts";
import type { Metastore } from "./metastore.ts";

/**
 * Where the metadata is: in a local file such as `<data-dir>/metastore.sqlite`, or behind etcd's protocol, in a cluster or in another
 * process that serves its embedded store (`etcdServices`).
 */
export type MetastoreLocation = ({ readonly kind: "embedded" } & EmbeddedOptions) | ({ readonly kind: "etcd" } & EtcdOptions);

/** An embedded store rejects with `inUse` or `storageFailed`. An unreachable etcd is reported by the first call. */
export async function openMetastore(world: World, location: MetastoreLocation): Promise<Metastore> {
  return location.kind === "embedded" ? openEmbeddedMetastore(world, location) : openEtcdMetastore(world, location);
}
