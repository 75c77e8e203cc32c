/** dminit: creates the database on the shared disks, and each instance's configuration on this host. */
import type { Random, Secret } from "@skein/base";
import { type Account, globalPrivileges, hashPassword, newAccount, type Privilege } from "@skein/sql";
import { type AsmClient, connectOnceStarted } from "../asm/asm-client.ts";
import { megabyte } from "../asm/core/catalog.ts";
import { groupNameOf, resolvePath } from "../asm/core/paths.ts";
import { readArguments } from "../config/arguments.ts";
import { sameName } from "../config/ini.ts";
import { readIni, writeUserText } from "../config/read-ini.ts";
import type { Tool } from "../config/tool.ts";
import { type Endpoint, groupOf } from "../dcr/core/cluster-config.ts";
import { withPassword } from "../dcr/password.ts";
import { readRegistry } from "../dcr/read-registry.ts";
import { createDatabase } from "../engine/create-database.ts";
import { text } from "../text.ts";
import { type ControlFile, dbVersion, logSetsOf, type Tablespace } from "./control-file.ts";
import { backUpControl, createControl, readControl } from "./control-store.ts";
import { parameters } from "./dm-ini.ts";
import { formatLogSet, openDataFile } from "./engine-files.ts";
import { databaseErrors } from "./errors.ts";
import { backupFolderOf, type InitIni, initIniOf, renderDmIni, renderMalIni, sharedPathsOf } from "./init-ini.ts";
import { requireStopped } from "./require-stopped.ts";
import { findFile, removeIfPresent } from "./shared-files.ts";

const usage = { program: "dminit", keywords: { CONTROL: text("the path of dminit.ini", "dminit.ini 的路径") } };

export async function runDminit(tool: Tool): Promise<number> {
  const given = readArguments(tool, usage);
  if (given === null) return 0;
  tool.say(`initdb V8\ndb version: 0x${dbVersion.toString(16)}`);
  const init = initIniOf(await readIni(tool, given.required("CONTROL")));
  const { config } = await readRegistry(tool, init.dcrPaths);
  const control = newControl(tool, init, groupOf(config, "DB").endpoints);
  await requireStopped(tool, init.dcrPaths);
  await using files = await connectOnceStarted(tool, { dcrPaths: init.dcrPaths, seqno: init.dcrSeqno });
  await requireReplaceable(tool, files, init);
  await requireMirrors(files, init);
  await writeInstanceFiles(tool, init);
  // DM's line for each of its buffer pools; this engine has one.
  for (const pool of ["FAST", "DEFAULT", "RECYCLE", "KEEP", "ROLL"]) tool.say(`Normal of ${pool}`);
  await createFiles(tool, files, init);
  await using data = await openDataFile(files, control);
  await createDatabase(tool.world, data, control.pageKb * 1024);
  for (const logSet of logSetsOf(control)) await formatLogSet(tool.world, files, logSet);
  // The control file comes last, so no server opens a database that is half made.
  await withPassword(tool, "SYSDBA", init.dbaPassword, async (dbaPassword) => {
    const stored = { ...control, firstAccounts: await accountsOf({ ...init, dbaPassword }, tool.world.random) };
    const localTime = tool.localTime(tool.world.clock.nowMs());
    await backUpControl(files, stored, { folder: backupFolderOf(init), localTime, countMax: parameters.CTL_BAK_NUM.default });
    await createControl(files, init.controlPath, stored);
  });
  tool.say(`write to dir [${init.folder}].\ncreate dm database success. ${control.startedAt}`);
  return 0;
}

function newControl({ world, localTime }: Tool, init: InitIni, endpoints: readonly Endpoint[]): ControlFile {
  const createdAt = localTime(world.clock.nowMs()).slice(0, 19);
  const namesOf = (items: readonly { readonly name: string }[]) => items.map(({ name }) => name).join(", ");
  const logSets = endpoints.map(({ name, seqno }): Tablespace => {
    const instance = init.instances.find((each) => sameName(each.name, name));
    if (instance === undefined || init.instances.length !== endpoints.length)
      throw databaseErrors.otherInstances(namesOf(init.instances), namesOf(endpoints));
    return { name: "RLOG", node: seqno, createdAt, paths: instance.logPaths };
  });
  return {
    dbName: init.dbName,
    dbMagic: world.random.u32(),
    mode: "NORMAL",
    pageKb: init.pageKb,
    startCount: 0,
    startedAt: createdAt,
    syncedParameters: [],
    tablespaces: [...init.dataFiles.map(({ name, path }) => ({ name, node: 0, createdAt, paths: [path] })), ...logSets],
  };
}

/** AUTO_OVERWRITE = 1 stands in many example files, so it is not taken as consent to lose data. */
async function requireReplaceable({ world }: Tool, files: AsmClient, init: InitIni): Promise<void> {
  if (init.overwriteLevel === 2) return;
  const control = init.overwriteLevel === 1 ? await readControl(files, init.controlPath).catch(() => null) : null;
  const unused = control?.startCount === 0 ? [init.controlPath, ...control.tablespaces.flatMap(({ paths }) => paths)] : [];
  for (const path of sharedPathsOf(init))
    if (!unused.includes(path) && (await findFile(files, path))) throw databaseErrors.databaseExists(path);
  if (init.overwriteLevel === 1) return;
  for (const path of init.instances.map(({ configPath }) => `${configPath}/dm.ini`))
    if ((await world.disk.stat(path)) !== null) throw databaseErrors.exists(path);
}

async function requireMirrors(files: AsmClient, { mirrors }: InitIni): Promise<void> {
  for (const { key, count, paths } of mirrors)
    for (const group of new Set(paths.map((path) => groupNameOf(resolvePath(path))))) {
      const { copyCount } = await files.call("catalog", { group });
      if (copyCount < count) throw databaseErrors.fewerCopies(key, group, copyCount);
    }
}

async function createFiles(tool: Tool, files: AsmClient, init: InitIni): Promise<void> {
  for (const path of sharedPathsOf(init)) await removeIfPresent(files, path);
  for (const { path, sizeMb } of init.dataFiles) await files.call("create", { path, sizeBytes: sizeMb * megabyte });
  for (const path of init.instances.flatMap(({ logPaths }) => logPaths)) {
    await files.call("create", { path, sizeBytes: init.logSizeMb * megabyte });
    tool.say(` log file path: ${path}`);
  }
}

async function writeInstanceFiles(tool: Tool, init: InitIni): Promise<void> {
  for (const instance of init.instances) {
    await tool.world.disk.makeFolder(instance.configPath);
    await writeUserText(tool, `${instance.configPath}/dm.ini`, renderDmIni(init, instance));
    await writeUserText(tool, `${instance.configPath}/dmmal.ini`, renderMalIni(init));
  }
}

function accountsOf(init: InitIni, random: Random): Promise<Account[]> {
  const accountOf = async (user: string, password: Secret, privileges: readonly Privilege[]): Promise<Account> => {
    const account = newAccount({ user, host: "%" });
    const hash = await hashPassword(account.plugin, new TextEncoder().encode(password.reveal()), random);
    return { ...account, hash, isLocked: password.isEmpty, grants: [{ privileges }] };
  };
  return Promise.all([accountOf("SYSDBA", init.dbaPassword, globalPrivileges), accountOf("SYSAUDITOR", init.auditorPassword, ["PROCESS"])]);
}
