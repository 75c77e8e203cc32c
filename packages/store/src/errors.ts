/** Errors of the store's transactions and of its process. An error about a region that is sent to clients is a `RegionError`. */
import { define } from "@skein/base";

const make =
  (className: string) =>
  <const Args extends readonly unknown[]>(code: number, message: (...args: Args) => string, workaround = "") =>
    define<Args>({
      code,
      class: className,
      scope: "internal",
      level: "high",
      message,
      ...(workaround === "" ? {} : { workaround }),
    });
const txn = make("txn");
const server = make("tikv-server");

export const storeErrors = {
  /** A record that this version of the store cannot have written. */
  damagedRecord: txn(
    72201,
    (family: string, why: string) => `a record of the family ${family} cannot be read: ${why}`,
    "Check the disk, and rebuild the replica from its peers: `pd-ctl operator add remove-peer <region> <store>`.",
  ),
  missingValue: txn(
    72202,
    (key: string, startTs: bigint) => `the value that transaction ${startTs} wrote to the key ${key} is missing`,
    "Write the key again, or delete it. Before version 0.3.0, a raw deletion could remove such a value; otherwise check the disk.",
  ),
  reservedKey: txn(
    72203,
    (key: string) => `the raw key ${key} is reserved for the records of transactions`,
    "Use another key, or write it in a transaction.",
  ),
  badConfig: server(
    72301,
    (file: string, key: string, why: string) =>
      key === "" ? `invalid configuration: ${file}: ${why}` : `invalid configuration: ${file}: ${key}: ${why}`,
    "Correct the value, and check it with `tikv-server --config <file> --config-check`.",
  ),
  dataDirLocked: server(
    72302,
    (path: string) => `the data folder ${path} is in use by another process`,
    "Give each store a data folder of its own, or stop the other process.",
  ),
  /** The folder belongs to another program or to upstream TiKV; opening it would damage it. */
  foreignDataDir: server(
    72303,
    (path: string, found: string) => `the folder ${path} does not belong to this store: it holds ${found}`,
    "Use an empty folder. Data folders of upstream TiKV cannot be opened; copy their data through a client.",
  ),
  ttlChanged: server(
    72305,
    (path: string, now: string) => `the data folder ${path} was made with storage.enable-ttl = ${now}`,
    "Restore the previous value of storage.enable-ttl: it determines how values are stored.",
  ),
  /** A warning. These upstream TiKV options configure parts that work differently here. */
  idleOptions: server(
    72308,
    (file: string, keys: string) => `${file}: ignored by this store: ${keys}`,
    "Nothing needs to be done. docs/region-store/keys.md lists the keys that have an effect.",
  ),
  /** A checksum failed, so reads from there could return wrong data. */
  dataDamaged: server(
    72309,
    (file: string, offset: number, canMend: boolean) =>
      `the store's data is damaged in ${file} at offset ${offset}${canMend ? "" : ", where it keeps what holds for all of it"}`,
    "Check the disk. Start the store with `storage.repair-damaged-data = true`: it gives up the replicas that the damage may affect, and their regions' leaders replace them. When it says that this cannot be done, remove the store (`pd-ctl store delete <id>`) and start it with an empty data folder.",
  ),
  badDataDir: server(
    72306,
    (path: string, why: string) => `the data folder ${path} cannot be used: ${why}`,
    "Check that the folder exists, can be written by this user, and has room.",
  ),
};
