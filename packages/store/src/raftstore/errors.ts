import { define, isCodedError } from "@skein/base";

const raftstore = <const Args extends readonly unknown[]>(code: number, message: (...args: Args) => string, workaround = "") =>
  define<Args>({
    code,
    class: "raftstore",
    scope: "internal",
    level: "high",
    message,
    ...(workaround === "" ? {} : { workaround }),
  });

/** Errors of the Raft log and of the region peers. Clients get a `RegionError`. */
export const raftstoreErrors = {
  /** Frames after the damage are intact, so it is not the torn end of a write. The store could forget a vote if it continued. */
  raftLogDamaged: raftstore(
    72101,
    (file: string, offset: number) => `the Raft log is damaged in ${file} at offset ${offset}`,
    "Check the disk. Start the store with `raftstore.repair-damaged-log = true`: it gives up the replicas that the damage may affect, and their regions' leaders replace them.",
  ),
  /** A write or sync of the log or the engine failed: what the kernel still holds is unknown, so the store stops. */
  raftLogFailed: raftstore(
    72102,
    (file: string) => `the store cannot write to its disk: ${file}`,
    "Check the disk for space and errors, then start the store again.",
  ),
  foreignCluster: raftstore(
    72103,
    (cluster: string, expected: string) => `the data folder belongs to cluster ${cluster}, the placement driver serves cluster ${expected}`,
    "Point the store to the placement driver of its cluster, or give it an empty data folder.",
  ),
  foreignStore: raftstore(
    72104,
    (storeId: number, address: string) => `the data folder belongs to store ${storeId}, and that store runs at ${address}`,
    "Give each store a data folder of its own: a copy of another one's must never be started. To move a store, stop it first.",
  ),
  dataWithoutIdent: raftstore(
    72105,
    () => "the data folder contains data but no store id",
    "Give the store an empty data folder, or restore the one it had.",
  ),
  snapshotDamaged: raftstore(72106, (region: number) => `a received snapshot of region ${region} is incomplete`),
  replicasDiffer: raftstore(
    72107,
    (region: number, index: number) => `replicas of region ${region} differ at index ${index}`,
    "Keep the data folders, and remove the replica that differs from the others.",
  ),
  regionMissing: raftstore(
    72109,
    (source: number, target: number) => `region ${source} is missing on this store, and region ${target} needs it for a merge`,
    "Remove this store from the cluster and start it again with an empty data folder.",
  ),
  /** The placement driver has recorded a later age of the folder than it has (`folder-age.ts`). */
  olderFolder: raftstore(
    72110,
    (storeId: number) => `the data folder is an older copy: store ${storeId} kept running after it was made`,
    "Start the store with its latest folder. If that is lost, remove the store from the cluster, and start a new one with an empty folder. Only if all stores were restored to the same moment, start each with `storage.accept-older-data = true`.",
  ),
  /** The engine has applied what the log does not have: they were copied at different moments. */
  folderInParts: raftstore(
    72111,
    (region: number) => `the data folder is an incomplete copy: the log of region ${region} ends before the last applied entry`,
    "Copy a folder only while its store is stopped, or as one snapshot of its file system. Start the store with the folder that it had, or remove it from the cluster and start a new one with an empty folder.",
  ),
  leaderLacksWrites: raftstore(
    72112,
    (region: number, leaderStore: number) =>
      `this store has acknowledged writes of region ${region} that its leader on store ${leaderStore} lacks: another store was started on an older copy of its data folder`,
    "Copy this store's folder, which may be the only one with those writes. To continue without them, start the store once with `storage.accept-older-data = true`.",
  ),
  storeTombstone: raftstore(
    72108,
    (storeId: number) => `store ${storeId} was removed from the cluster`,
    "Start it with an empty data folder to join as a new store.",
  ),
};

/** Why a store cannot continue. The engine's own disk-full error has no Skein code. */
export function failureOf(cause: unknown): Error {
  if (!(cause instanceof Error)) return new Error(String(cause));
  if (isCodedError(cause)) return cause;
  for (let each: unknown = cause; each instanceof Error; each = each.cause)
    if (/\bENOSPC\b|no space left/i.test(each.message)) return raftstoreErrors.raftLogFailed(["the engine's files"], cause);
  return cause;
}
