import type { World } from "@skein/base";
import type { Ast } from "@skein/mysql";
import { type Access, globalPrivileges } from "../context/privileges.ts";
import type { Engine } from "../engine/engine.ts";
import { accessOf } from "./access.ts";
import { type Account, type Accounts, accountKey, newAccount } from "./account.ts";
import { openSharedRecords, type SharedRecords } from "./shared-records.ts";

export interface AccountStore extends SharedRecords<Account> {
  /** The same object until some account changes, so plans can be cached by it. */
  access(account: Ast.Account): Access;
}

export interface AccountOptions {
  /** Where root may connect from in a new cluster. By default from localhost, and from anywhere once it has a password. */
  readonly rootHost?: "%" | "localhost" | undefined;
  /** Lets root in from this machine with all privileges and no password, whatever is stored. */
  readonly isRescueMode: boolean;
  /** What a new cluster has instead of root. */
  readonly firstAccounts?: readonly Account[];
}

const rootAt = (host: string): Account => ({ ...newAccount({ user: "root", host }), grants: [{ privileges: globalPrivileges }] });

export async function openAccountStore(world: World, engine: Engine, options: AccountOptions): Promise<AccountStore> {
  await using opening = new AsyncDisposableStack();
  const records = opening.use(await openSharedRecords<Account>(world, engine, "accounts"));
  if (options.firstAccounts === undefined) await ensureRoot(world, engine, records, options);
  else await ensureAccounts(records, options.firstAccounts);
  opening.move();

  const overrides = options.isRescueMode ? [rootAt("127.0.0.1"), rootAt("localhost")] : [];
  const viewOf = (stored: Accounts) => ({
    stored,
    accounts: new Map([...stored, ...overrides.map((account) => [accountKey(account), account] as const)]),
    accesses: new WeakMap<Ast.Account, Access>(),
  });
  let view = viewOf(records.current());
  const currentView = () => {
    if (view.stored !== records.current()) view = viewOf(records.current());
    return view;
  };
  return {
    ...records,
    current: () => currentView().accounts,
    access: (account) => {
      const { accounts, accesses } = currentView();
      const known = accesses.get(account);
      if (known !== undefined) return known;
      const newest = accounts.get(accountKey(account)) ?? account;
      const access = accesses.get(newest) ?? accessOf(accounts, account);
      accesses.set(account, access).set(newest, access);
      return access;
    },
  };
}

async function ensureAccounts(records: SharedRecords<Account>, first: readonly Account[]): Promise<void> {
  if (records.current().size > 0) return;
  await records.update((accounts) => {
    if (accounts.size === 0) for (const account of first) accounts.set(accountKey(account), account);
  });
}

/** Counters survive a loss of data, which must not open the database to everyone. */
async function ensureRoot(world: World, { cluster }: Engine, records: SharedRecords<Account>, options: AccountOptions): Promise<void> {
  const counter = "accounts-created";
  const hadAccounts = (await cluster.allocateIds(counter, 0)) > 1n;
  if (records.current().size === 0) {
    await records.update((accounts) => {
      if (accounts.size > 0) return;
      const host = hadAccounts ? "localhost" : options.rootHost;
      const root = host === undefined ? { ...rootAt("%"), isLocalUntilPassword: true } : rootAt(host);
      accounts.set(accountKey(root), root);
      if (hadAccounts) world.log.error("all SQL accounts were lost; log in as root from this machine and create them again");
    });
  }
  for (const { user, host, hash } of records.current().values())
    if (user === "root" && hash === "") world.log.warn("the account root has no password; set one with ALTER USER", { host });
  if (!hadAccounts) await cluster.allocateIds(counter, 1);
}
