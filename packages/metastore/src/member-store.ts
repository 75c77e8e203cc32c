/**
 * Opens a member's metadata: a local file for a single member, or a supervised etcd for one that has ever been in a cluster.
 *
 *   <data-dir>/FORMAT             the format of all files here
 *   <data-dir>/metastore.sqlite   alone
 *   <data-dir>/member/, etcd.log  with others
 *   <data-dir>/join               what the cluster that it joined had answered, until etcd has read it
 */

import { causeText, freePort, markFolderFormat, newerFormat, type World } from "@skein/base";
import { outgoingTls, requiresCertificate, type ServerTls } from "@skein/rpc";
import { metastoreErrors } from "./errors.ts";
import { type EtcdCluster, initialClusterOf, openEtcdCluster } from "./etcd/etcd-cluster.ts";
import type { EtcdConnectionOptions } from "./etcd/etcd-connection.ts";
import { type EtcdMember, startEtcdMember } from "./etcd/etcd-member.ts";
import type { Metastore } from "./metastore.ts";
import { openMetastore } from "./open-metastore.ts";
import { checkRecordFormat, markRecordFormat } from "./record-format.ts";

/** A member's identity, data folder and peers. URLs are `http://host:port`. */
export interface MemberStoreOptions {
  readonly name: string;
  readonly dataDir: string;
  /** `n1=url1,n2=url2`: more than one entry makes a new cluster. */
  readonly initialCluster: string;
  readonly initialClusterState: "new" | "existing";
  /** Client URLs or addresses of a running cluster that this member is to join; empty otherwise. */
  readonly join: readonly string[];
  readonly peerUrls: readonly string[];
  readonly advertisePeerUrls: readonly string[];
  /** This member's own port, which serves etcd's protocol too: what others see. */
  readonly advertiseClientUrls: readonly string[];
  /** Per transaction. */
  readonly operationsMax: number;
  readonly requestBytesMax: number;
  /** The contents and paths of the TLS files. */
  readonly tls: { readonly files: ServerTls; readonly ca: string; readonly cert: string; readonly key: string } | null;
  /** Common names allowed for other members; etcd uses only the first. */
  readonly allowedCommonNames: readonly string[];
  /** Unless certificates are required, lets etcd listen for its peers without TLS beyond loopback. */
  readonly isTrustedNetwork: boolean;
  /** Further flags of etcd, without dashes. */
  readonly flags: Readonly<Record<string, string>>;
  /** Ends the wait for a quorum. */
  readonly signal?: AbortSignal;
  readonly errors: {
    readonly startFailed: (cause: unknown) => Error;
    readonly joinFailed: (problem: string, cause?: unknown) => Error;
    /** The error for a name that belongs to an existing member whose data is not here. */
    readonly takenText: string;
    /** The error for a cluster in which another member was added but has not started. */
    readonly unfinishedText: string;
  };
}

/** The metadata as this member reaches it. */
export interface MemberStore extends AsyncDisposable {
  readonly store: Metastore;
  /** Null when this member is alone. */
  readonly cluster: EtcdCluster | null;
  /** Ends its etcd, too. */
  close(): Promise<void>;
}

/** A second apart. */
const joinTriesMax = 20;
const startTimeoutMs = 120_000;
const etcdMissing = "etcd is not on the PATH; on Debian, run as root: apt-get update && apt-get install etcd-server";

/** Rejects with `newerFormat`, the errors of the options, and those of `openMetastore`. */
export async function openMemberStore(world: World, options: MemberStoreOptions): Promise<MemberStore> {
  const { dataDir, operationsMax, requestBytesMax, tls } = options;
  try {
    await world.disk.makeFolder(dataDir, { mode: 0o700 });
    await markFolderFormat(world.disk, "metadata folder", dataDir);
  } catch (error) {
    throw newerFormat.is(error) ? error : metastoreErrors.folderFailed([dataDir], error);
  }
  const marked = async (store: Metastore) => {
    try {
      await markRecordFormat(world, store, `in ${dataDir}`, options.signal);
      return store;
    } catch (error) {
      await store.close();
      throw error;
    }
  };
  const names = options.initialCluster.split(",").filter((entry) => entry !== "");
  const hasData = (await world.disk.stat(`${dataDir}/member/wal`)) !== null;
  const joinText = await readText(world, `${dataDir}/join`);
  // An empty `member/` asks for etcd from the start, so that others can join later. Metadata that is already in a file stays there.
  const wantsEtcd =
    (await world.disk.stat(`${dataDir}/member`)) !== null && (await world.disk.stat(`${dataDir}/metastore.sqlite`)) === null;
  if (names.length <= 1 && options.join.length === 0 && !wantsEtcd && !hasData && joinText === null) {
    const store = await openMetastore(world, {
      kind: "embedded",
      path: `${dataDir}/metastore.sqlite`,
      operationsMax,
      requestBytesMax,
    });
    return memberStore(await marked(store), null, null);
  }
  // etcd cannot tell this machine from others, and whoever reaches its peer port can rewrite the metadata.
  const exposed = options.peerUrls.find((url) => !isLoopback(url) && (tls === null || !url.startsWith("https:")));
  if (exposed !== undefined && (requiresCertificate(tls?.files) || !options.isTrustedNetwork))
    throw metastoreErrors.openPeerPort([exposed]);
  // Before joining: a member that is added but never starts counts against the cluster's majority.
  if ((await world.processes.run("sh", ["-c", "command -v etcd"])).code !== 0) throw options.errors.startFailed(new Error(etcdMissing));
  let { initialCluster, initialClusterState } = options;
  if (hasData || joinText !== null || options.join.length > 0) initialClusterState = "existing";
  if (!hasData && joinText !== null) initialCluster = joinText;
  else if (!hasData && options.join.length > 0) {
    initialCluster = await joinCluster(world, options);
    await world.disk.writeFileAtomic(`${dataDir}/join`, initialCluster);
  }
  // It listens on loopback, and its certificate is this member's: for the address that others use.
  const serverName = new URL(options.advertiseClientUrls[0] ?? "http://127.0.0.1").hostname.replace(/^\[|\]$/g, "");
  const endpoints = [`${tls === null ? "http" : "https"}://127.0.0.1:${await freePort(world)}`];
  const allowedName = options.allowedCommonNames[0];
  const member = await startEtcdMember(world, {
    name: options.name,
    dataDir,
    peerUrls: options.peerUrls,
    advertisePeerUrls: options.advertisePeerUrls,
    clientUrls: endpoints,
    advertiseClientUrls: options.advertiseClientUrls,
    initialCluster,
    initialClusterState,
    ...(tls === null ? {} : { tls: { ca: tls.ca, cert: tls.cert, key: tls.key, serverName } }),
    flags: {
      ...(allowedName === undefined ? {} : { "peer-cert-allowed-cn": allowedName }),
      // A web page could reach the JSON gateway through a browser on this machine.
      "enable-grpc-gateway": "false",
      "max-txn-ops": String(operationsMax),
      "max-request-bytes": String(requestBytesMax),
      ...options.flags,
    },
  });
  const etcd = { endpoints, ...(tls === null ? {} : { tls: { ...tls.files, serverName } }) };
  try {
    await member.waitHealthy({ timeoutMs: startTimeoutMs, ...(options.signal === undefined ? {} : { signal: options.signal }) });
    if (hasData) await refreshPeerUrls(world, etcd, options);
    const store = await openMetastore(world, { kind: "etcd", ...etcd, operationsMax, requestBytesMax });
    return memberStore(await marked(store), openEtcdCluster(world, etcd), member);
  } catch (error) {
    await member.stop();
    throw metastoreErrors.memberRemoved.is(error) || newerFormat.is(error) ? error : options.errors.startFailed(error);
  }
}

function isLoopback(url: string): boolean {
  return /^(localhost|127\.[\d.]+|\[::1\])$/.test(new URL(url).hostname);
}

/**
 * etcd keeps the peer URLs of its first start, so a member announces a switch to or from TLS. The others cannot call it until then, but
 * Raft also works over the connections that it opens to them. Only a single member may change more than the scheme.
 */
async function refreshPeerUrls(world: World, etcd: EtcdConnectionOptions, { name, advertisePeerUrls }: MemberStoreOptions): Promise<void> {
  using cluster = openEtcdCluster(world, { ...etcd, deadlineMs: startTimeoutMs });
  const members = await cluster.members();
  const own = members.find((member) => member.name === name);
  if (own === undefined) return;
  const [stored, wanted] = [own.peerUrls.toSorted().join(), advertisePeerUrls.toSorted().join()];
  const isSameAddress = stored.replaceAll("https:", "http:") === wanted.replaceAll("https:", "http:");
  if (stored !== wanted && (isSameAddress || members.length === 1)) await cluster.setPeerUrls(own.id, advertisePeerUrls);
}

function memberStore(store: Metastore, cluster: EtcdCluster | null, member: EtcdMember | null): MemberStore {
  const close = async () => {
    await store.close();
    cluster?.close();
    await member?.stop();
  };
  return { store, cluster, close, [Symbol.asyncDispose]: close };
}

/** Adds this member to a running cluster, and returns the new `initial-cluster`. */
async function joinCluster(world: World, options: MemberStoreOptions): Promise<string> {
  const { name, advertisePeerUrls } = options;
  const tls = outgoingTls(options.tls?.files);
  const { joinFailed, takenText, unfinishedText } = options.errors;
  using cluster = openEtcdCluster(world, { endpoints: options.join, ...(tls && { tls }) });
  await using records = await openMetastore(world, { kind: "etcd", endpoints: options.join, ...(tls && { tls }) });
  for (let tries = 1; ; tries++) {
    let problem: string | null = null;
    try {
      const members = await cluster.members();
      await checkRecordFormat(records, `at ${options.join.join(",")}`);
      const unfinished = members.filter((member) => member.name === "");
      if (members.some((member) => member.name === name)) problem = takenText;
      else if (!unfinished.every((member) => member.peerUrls.some((url) => advertisePeerUrls.includes(url)))) problem = unfinishedText;
      else {
        // The response to an earlier attempt may have been lost.
        const { added, members: all } =
          unfinished[0] === undefined ? await cluster.addMember(advertisePeerUrls) : { added: unfinished[0], members };
        return initialClusterOf(all, { id: added.id, name });
      }
    } catch (error) {
      if (newerFormat.is(error)) throw error;
      // Members that have just started refuse until they have been connected for some seconds. A member that began alone keeps its
      // metadata in a file: it has no cluster to join, and refuses always.
      if (tries >= joinTriesMax || /unimplemented/i.test(causeText(error))) throw joinFailed(causeText(error), error);
    }
    if (problem !== null) throw joinFailed(problem);
    await world.clock.sleep(1000);
  }
}

async function readText(world: World, path: string): Promise<string | null> {
  if ((await world.disk.stat(path)) === null) return null;
  return new TextDecoder().decode(await world.disk.readFile(path, { limitBytes: 64 * 1024 })).trim();
}
