/** MariaDB and MySQL as children on the loopback, each with a private data folder. */
import { basename, join } from "node:path";
import { causeText, type World } from "@skein/base";
import { firstStatements, type ServerFamily, type ServerSettings, serverArguments } from "./core/settings.ts";
import { serverErrors } from "./errors.ts";
import { makePrivateFolder, removeAtEnd } from "./folders.ts";
import { asRoot, cacheFolder, type Program } from "./program.ts";
import { databaseFolder, findServer, type ServerRelease } from "./releases.ts";
import { launchServer, type ServerProcess } from "./server-process.ts";
import { openSql, type SqlRow, sql } from "./sql.ts";

export interface DatabaseServerOptions {
  /** Kept afterwards, and reused if it holds data. Default: a temporary folder. */
  readonly dataFolder?: string;
  /** Override the defaults in `core/settings.ts`: `{ "binlog-format": "ROW" }`. */
  readonly settings?: ServerSettings;
  readonly gtid?: boolean;
  /** Default utf8mb4. */
  readonly charset?: string;
  readonly user?: string;
  readonly password?: string;
  readonly port?: number;
  readonly serverId?: number;
  /** The defaults are in `releases.ts`. */
  readonly release?: ServerRelease;
  /** Another unpacked tree to take the server from. */
  readonly tree?: string;
  /** Added to the server's environment. */
  readonly env?: Readonly<Record<string, string>>;
  /** Aborts the start. */
  readonly signal?: AbortSignal;
}

export interface DatabaseServer extends ServerProcess {
  readonly family: ServerFamily;
  readonly version: string;
  /** An account with all privileges. */
  readonly user: string;
  readonly password: string;
  /** Runs statements on a new connection, with a client that is independent of Skein's own. */
  sql(text: string, options?: { readonly database?: string }): Promise<SqlRow[]>;
}

/** The distribution's MariaDB, or another release of it. */
export const startMariadb = (world: World, options: DatabaseServerOptions = {}): Promise<DatabaseServer> =>
  startDatabase(world, "mariadb", options);

/** MySQL 9, or another release of it. */
export const startMysql = (world: World, options: DatabaseServerOptions = {}): Promise<DatabaseServer> =>
  startDatabase(world, "mysql", options);

/** Null when it can be started, else the reason why not. */
export async function whyNotDatabase(
  world: World,
  family: ServerFamily,
  from: Pick<DatabaseServerOptions, "tree" | "release"> = {},
): Promise<string | null> {
  const { program, title } = await findServer(world, family, from);
  return program === null ? serverErrors.programMissing([title]).detail : null;
}

async function startDatabase(world: World, family: ServerFamily, options: DatabaseServerOptions): Promise<DatabaseServer> {
  const { program, title } = await findServer(world, family, options);
  if (program === null) throw serverErrors.programMissing([title]);
  const isPrivate = options.dataFolder === undefined;
  const dataFolder = options.dataFolder ?? join(await makePrivateFolder(world, family, databaseFolder), "data");
  const logFile = `${dataFolder}.log`;
  const credentialsFile = `${dataFolder}.password`;
  const user = options.user ?? "root";
  const isNew = (await world.disk.stat(join(dataFolder, "mysql"))) === null;
  const password =
    options.password ??
    (isNew ? Buffer.from(world.random.bytes(9)).toString("hex") : Buffer.from(await world.disk.readFile(credentialsFile)).toString("utf8"));
  const firstFile = `${dataFolder}.first.sql`;
  const temporaryFolder = `${dataFolder}.tmp`;
  const cleanUp = async () => {
    if (isPrivate) await world.disk.remove(join(dataFolder, ".."), { recursive: true });
  };
  try {
    if (isNew) {
      await createDataFolder(world, family, program, dataFolder, options);
      await world.disk.writeFileAtomic(credentialsFile, password);
      await world.disk.writeFileAtomic(firstFile, firstStatements(user, password));
    }
    await world.disk.makeFolder(temporaryFolder); // initialising the data folder removed it
  } catch (error) {
    await cleanUp();
    throw error;
  }
  const fixed = [
    "--no-defaults",
    ...asRoot(),
    ...baseFolder(program),
    `--datadir=${dataFolder}`,
    // Private, because a starting MariaDB deletes the temporary tables of all servers that share the folder, which crashes them.
    tmpdirFlag(temporaryFolder),
    ...serverArguments({
      family,
      serverId: options.serverId ?? 1 + (world.random.u32() % 0x7fffffff),
      gtid: options.gtid ?? false,
      charset: options.charset ?? "utf8mb4",
      settings: options.settings ?? {},
    }),
  ];
  let isFirst = isNew;
  let version = "";
  const server = await launchServer(world, {
    program,
    args: (port) => [...fixed, `--port=${port}`, ...(isFirst ? [`--init-file=${firstFile}`] : [])],
    env: options.env,
    port: options.port ?? null,
    dataFolder,
    logFile,
    readyTimeoutMs: 90_000,
    ...signalOf(options),
    probe: async (port) => {
      await using session = await openSql({ host: "127.0.0.1", port, user, password });
      version = (await session.query("SELECT VERSION() v"))[0]?.["v"] ?? "";
      isFirst = false;
    },
    cleanUp,
  });
  await world.disk.remove(firstFile);
  const endpoint = { host: server.host, port: server.port, user, password };
  return {
    ...endpoint,
    family,
    version,
    dataFolder,
    logFile,
    get pid() {
      return server.pid;
    },
    get isRunning() {
      return server.isRunning;
    },
    kill: (signal) => server.kill(signal),
    stop: () => server.stop(),
    restart: () => server.restart(),
    sql: (text, sqlOptions) => sql(endpoint, text, sqlOptions),
    [Symbol.asyncDispose]: () => server[Symbol.asyncDispose](),
  };
}

const signalOf = ({ signal }: DatabaseServerOptions) => (signal === undefined ? {} : { signal });

/** Relative to the data folder, because servers read a path that contains a colon as a list. */
const tmpdirFlag = (temporaryFolder: string) => `--tmpdir=../${basename(temporaryFolder)}`;

/** Settings that can only be chosen when the data folder is made. */
const bornWith = new Set(["lower-case-table-names", "innodb-page-size", "innodb-undo-tablespaces", "innodb-checksum-algorithm"]);

async function createDataFolder(
  world: World,
  family: ServerFamily,
  program: Program,
  dataFolder: string,
  options: DatabaseServerOptions,
): Promise<void> {
  const inborn = Object.entries(options.settings ?? {})
    .map(([name, value]) => [name.replaceAll("_", "-"), value] as const)
    .filter(([name]) => bornWith.has(name))
    .map(([name, value]) => `--${name}=${value}`);
  const create = (folder: string) => initialise(world, family, program, folder, inborn, options);
  const template = inborn.length > 0 ? null : await findTemplate(world, family, program, create);
  await (template === null ? create(dataFolder) : copyFolder(world, template, dataFolder));
}

/**
 * A fresh data folder takes a server seconds to make; a copy of one takes a fraction. The first one of each server is kept
 * as a template in the cache; it is put there by a rename, so that others see it whole or not at all.
 * Returns null if the cache cannot be written.
 */
async function findTemplate(
  world: World,
  family: ServerFamily,
  program: Program,
  create: (folder: string) => Promise<void>,
): Promise<string | null> {
  const facts = await world.disk.stat(program.args.at(-1) ?? program.command);
  const template = join(cacheFolder, "templates", `${family}-${facts?.sizeBytes}-${Math.trunc(facts?.modifiedMs ?? 0)}`);
  const growing = `${template}.${Buffer.from(world.random.bytes(4)).toString("hex")}`;
  try {
    if ((await world.disk.stat(template)) !== null) return template;
    await world.disk.makeFolder(growing);
  } catch {
    return null;
  }
  removeAtEnd(world, growing);
  try {
    await create(growing);
    await world.disk.rename(growing, template);
  } catch (error) {
    await world.disk.remove(growing, { recursive: true });
    if ((await world.disk.stat(template)) === null) throw error; // else another process has made it meanwhile
  }
  return template;
}

async function copyFolder(world: World, from: string, to: string): Promise<void> {
  const { code, stderr } = await world.processes.run("cp", ["-a", "--reflink=auto", "--sparse=always", from, to]);
  if (code !== 0) throw serverErrors.startFailed(["cp", `code ${code}`, stderr]);
}

async function initialise(
  world: World,
  family: ServerFamily,
  program: Program,
  dataFolder: string,
  inborn: readonly string[],
  options: DatabaseServerOptions,
): Promise<void> {
  await world.disk.makeFolder(dataFolder);
  const initialiser = family === "mysql" ? mysqlInitialiser(program) : await mariadbInitialiser(world, program);
  // Not the shared /tmp: a MariaDB that starts clears the temporary tables that it finds there, others' too.
  const temporaryFolder = `${dataFolder}.tmp`;
  await world.disk.makeFolder(temporaryFolder);
  const result = await world.processes
    .run(initialiser.command, [...initialiser.args, `--datadir=${dataFolder}`, tmpdirFlag(temporaryFolder), ...asRoot(), ...inborn], {
      cwd: dataFolder,
      ...signalOf(options),
      ...(initialiser.input === undefined ? {} : { input: initialiser.input }),
    })
    .catch((error: unknown) => ({ code: -1, stdout: "", stderr: causeText(error) }));
  await world.disk.remove(temporaryFolder, { recursive: true });
  options.signal?.throwIfAborted();
  if (result.code !== 0) {
    const said = `${result.stdout}${result.stderr}`.trimEnd().split("\n").slice(-20).join("\n");
    throw serverErrors.startFailed([initialiser.command, `initialising the data folder failed with exit code ${result.code}`, said]);
  }
  await world.disk.remove(join(dataFolder, "auto.cnf")); // the server's identity: every copy needs its own
}

/** A command that fills a new data folder. */
interface Initialiser {
  readonly command: string;
  readonly args: readonly string[];
  /** Its standard input. */
  readonly input?: string;
}

const baseFolder = ({ basedir }: Program): readonly string[] => (basedir === null ? [] : [`--basedir=${basedir}`]);

function mysqlInitialiser(program: Program): Initialiser {
  const flags = ["--no-defaults", ...baseFolder(program), "--initialize-insecure", "--loose-innodb-redo-log-capacity=32M", "--mysqlx=OFF"];
  return { command: program.command, args: [...program.args, ...flags] };
}

/**
 * Feeds the server the same input as `mariadb-install-db`. That script cannot be used: it splits paths at spaces, and
 * bypasses the loader of an unpacked tree.
 */
async function mariadbInitialiser(world: World, program: Program): Promise<Initialiser> {
  const share = join(program.basedir ?? "/usr", "share");
  const statements = ["create database mysql;", "use mysql;", "set @auth_root_socket = null;"];
  for (const name of mariadbSystemFiles) {
    const paths = mariadbSystemFolders.flatMap((folder) =>
      [`mariadb_${name}`, `mysql_${name}`, name].map((file) => join(share, folder, file)),
    );
    const path = await firstFile(world, paths);
    if (path === null) throw serverErrors.programMissing([`${name} of MariaDB`]);
    statements.push(Buffer.from(await world.disk.readFile(path)).toString("utf8"));
  }
  const flags = ["--no-defaults", "--innodb-log-file-size=16M", ...baseFolder(program)];
  return {
    command: program.command,
    args: [...program.args, ...flags, "--bootstrap", "--enforce-storage-engine=", "--max-allowed-packet=8M"],
    input: `${statements.join("\n")}\n`,
  };
}

async function firstFile(world: World, paths: readonly string[]): Promise<string | null> {
  for (const path of paths) if ((await world.disk.stat(path)) !== null) return path;
  return null;
}

/** Below `share/`; it depends on the release and on who packed it. */
const mariadbSystemFolders = ["mariadb", "mysql", ""];

/** Scripts that create the system tables, without the HELP texts. Their prefix is `mariadb_` since MariaDB 11, `mysql_` before. */
const mariadbSystemFiles = [
  "system_tables.sql",
  "performance_tables.sql",
  "system_tables_data.sql",
  "maria_add_gis_sp_bootstrap.sql",
  "sys_schema.sql",
];
