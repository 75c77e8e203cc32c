/** Puts the SQL layer on an instance and opens its port. */
import { causeText, createTlsUpgrade, type TlsUpgrade } from "@skein/base";
import { type Extension, evictFenced, listenForClients, makeSpillFolder, openSqlService, type SqlService, serverVersion } from "@skein/sql";
import { type Address, formatAddress } from "../config/address.ts";
import { hostMapper } from "../config/mapped-world.ts";
import { readUserText } from "../config/read-ini.ts";
import { endpointName } from "../dcr/core/cluster-config.ts";
import { asSqlError } from "../pages/as-sql-error.ts";
import { serverErrors } from "./errors.ts";
import { controlTopic, type Instance, type Setup } from "./instance.ts";
import { parseCommand } from "./parse-command.ts";
import { runCommand } from "./run-command.ts";
import { viewsOf } from "./views.ts";

/** Statements must outlast the handling of a crash. Schema changes do not wait this long, because lost nodes are evicted. */
const schemaLeaseMs = 3_600_000;
const stopGraceSeconds = 5;

/** Disposing of the result ends all sessions. */
export async function serveSql(instance: Instance): Promise<AsyncDisposable> {
  const { tool, member } = instance.setup;
  const { engine, startedAtMs } = instance;
  const { host } = instance.addressOf(member.endpoint.seqno);
  const address = listenAddress(instance.setup, host);
  await requireSameArchives(instance);
  await using opening = new AsyncDisposableStack();
  opening.use(engine.cluster.subscribe(controlTopic, () => instance.reloadControl()));
  await instance.reloadControl();
  await evictFenced(engine, ({ server }) => server === member.endpoint.name);
  const owner = `dmserver-${instance.control.dbMagic}-${member.endpoint.seqno}`;
  const spillFolder = await makeSpillFolder(tool.world, tool.terminal.env["TMPDIR"] || "/tmp", owner);
  opening.defer(() => tool.world.disk.remove(spillFolder, { recursive: true }));
  const service = opening.use(await openService(instance, spillFolder));
  const listener = await listenForClients(service, { ...address, tls: await tlsOf(instance.setup) }).catch((error: unknown) => {
    throw serverErrors.cannotListen(formatAddress(address), causeText(error));
  });
  opening.use(listener);
  opening.defer(() => listener.drain(stopGraceSeconds * tool.secondMs));
  await engine.cluster.register({ host: host, port: address.port, statusPort: 0, version: serverVersion, startedAtMs });
  return opening.move();
}

/** A node that is not in the view has been fenced. */
export function evictLostNodes(instance: Instance): Promise<void> {
  const isMember = (name: string) =>
    instance.view.members.some((seqno) => endpointName(instance.setup.member.config, "DB", seqno) === name);
  return evictFenced(instance.engine, ({ server }) => !isMember(server));
}

async function requireSameArchives(instance: Instance): Promise<void> {
  if (instance.peers.archives.size === 0) return;
  for (const { name, seqno, archiveFolder = "" } of await instance.allReports())
    if (instance.peers.archives.get(seqno)?.folder !== archiveFolder) throw serverErrors.otherArchive(name, archiveFolder);
}

async function openService(instance: Instance, spillFolder: string): Promise<SqlService> {
  const { tool, ini, member } = instance.setup;
  const { storage, cluster } = instance.engine;
  const service = await openSqlService({
    world: tool.world,
    engine: { storage, cluster, extension: extensionOf(instance), [Symbol.asyncDispose]: () => instance[Symbol.asyncDispose]() },
    spillFolder,
    slowLog: tool.world.log,
    address: member.endpoint.name,
    leaseMs: schemaLeaseMs,
    firstAccounts: instance.control.firstAccounts,
    rootHost: "localhost",
    isRescueMode: false,
  });
  service.globals.describe({
    hostname: tool.hostName,
    max_connections: String(ini.values.MAX_SESSIONS),
    transaction_isolation: ["READ-COMMITTED", "REPEATABLE-READ", "SERIALIZABLE"][ini.values.ISOLATION_LEVEL - 1] as string,
  });
  return service;
}

function extensionOf(instance: Instance): Extension {
  const rethrow = (error: unknown): never => {
    throw asSqlError(error, instance.setup.tool.language);
  };
  return {
    tables: new Map(Object.entries(viewsOf(instance))),
    statement: (statement) => {
      const command = parseCommand(statement);
      return command && { columns: [], rows: () => runCommand(instance, command).then(() => [], rethrow) };
    },
    admit: (access) => {
      try {
        instance.admit(access);
      } catch (error) {
        rethrow(error);
      }
    },
  };
}

/** Nodes that share a machine share a port too, so each keeps to its own address. */
function listenAddress({ tool, ini, member }: Setup, host: string): Address {
  const sharesMachine = host.startsWith("127.") || hostMapper(tool.terminal.env)(host) !== host;
  return { host: ini.listenHost ?? (sharesMachine ? host : "0.0.0.0"), port: ini.port ?? member.endpoint.port };
}

async function tlsOf({ tool, ini: { tls } }: Setup): Promise<TlsUpgrade | null> {
  return tls && createTlsUpgrade({ cert: await readUserText(tool, tls.cert), key: await readUserText(tool, tls.key) });
}
