import type { Logger, World } from "@skein/base";
import type { Ast } from "@skein/mysql";
import { type AccountOptions, type AccountStore, openAccountStore } from "../accounts/account-store.ts";
import { openSharedRecords } from "../accounts/shared-records.ts";
import { type Catalog, type CatalogOptions, openCatalog } from "../catalog/catalog.ts";
import { type Ddl, startDdl } from "../ddl/ddl.ts";
import type { Engine } from "../engine/engine.ts";
import { Activities } from "./activity.ts";
import { type Kills, openKills } from "./kills.ts";
import { LargeRequests } from "./large-requests.ts";
import { SnapshotPositions } from "./snapshot-positions.ts";
import { StatementCache } from "./statement-cache.ts";
import { Statistics } from "./statistics.ts";
import { GlobalVariables } from "./variables/global-variables.ts";

interface Surroundings {
  readonly world: World;
  readonly engine: Engine;
  readonly spillFolder: string;
  readonly slowLog: Logger;
  /** Called after every statement, successful or not. */
  readonly onStatement?: (kind: Ast.Statement["kind"], elapsedMs: number) => void;
}

/** What the sessions of one server share. Close them first; the engine stays open. */
export interface SqlService extends Surroundings, AsyncDisposable {
  readonly catalog: Catalog;
  readonly ddl: Ddl;
  readonly accounts: AccountStore;
  readonly globals: GlobalVariables;
  readonly sessions: Activities;
  readonly kills: Kills;
  readonly largeRequests: LargeRequests;
  readonly statements: StatementCache;
  readonly snapshots: SnapshotPositions;
  readonly statistics: Statistics;
}

export async function openSqlService(options: Surroundings & CatalogOptions & AccountOptions): Promise<SqlService> {
  const { world, engine } = options;
  await using opening = new AsyncDisposableStack();
  const catalog = opening.use(await openCatalog(options));
  const accounts = opening.use(await openAccountStore(world, engine, options));
  const globals = new GlobalVariables(opening.use(await openSharedRecords<string>(world, engine, "variables")));
  const ddl = opening.use(startDdl({ world, engine, catalog, spillFolder: options.spillFolder }));
  const sessions = new Activities(engine.cluster.serverId);
  const kills = opening.use(await openKills(world, engine, sessions));
  globals.describe({ server_id: String(engine.cluster.serverId) });
  const opened = opening.move();
  return {
    ...options,
    catalog,
    ddl,
    accounts,
    globals,
    sessions,
    kills,
    largeRequests: new LargeRequests(world.clock),
    statements: new StatementCache(),
    snapshots: new SnapshotPositions(),
    statistics: new Statistics(world.clock),
    [Symbol.asyncDispose]: () => opened.disposeAsync(),
  };
}
