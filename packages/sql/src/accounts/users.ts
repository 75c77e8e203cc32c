/** CREATE, ALTER, RENAME and DROP USER, as changes to a copy of all accounts. */
import { notSupported } from "@skein/expression";
import type { Ast } from "@skein/mysql";
import type { SessionContext } from "../context/context.ts";
import { type Account, accountKey, newAccount, resolveAccount } from "./account.ts";
import { accountErrors } from "./errors.ts";
import { authPlugins, hashFormats, hashPassword } from "./passwords.ts";
import { isHostName, isWellFormedHost } from "./patterns.ts";

type Statement<Kind> = Extract<Ast.AccountStatement, { kind: Kind }>;

const userLengthMax = 32;
const hostLengthMax = 255;
const passwordLengthMax = 200;

export async function createUsers(
  accounts: Map<string, Account>,
  statement: Statement<"createUser">,
  context: SessionContext,
  defaultPlugin: string,
): Promise<void> {
  context.access.require("CREATE USER");
  for (const spec of statement.users) {
    const name = resolveAccount(spec.account, context.access.account);
    checkName(name);
    const key = accountKey(name);
    if (!accounts.has(key)) accounts.set(key, await changed(newAccount(name), { plugin: defaultPlugin, ...spec }, statement, context));
    else if (statement.ifNotExists) context.evaluation.warn(accountErrors.exists("CREATE USER", name), "Note");
    else throw accountErrors.exists("CREATE USER", name);
  }
}

export async function alterUsers(
  accounts: Map<string, Account>,
  statement: Statement<"alterUser">,
  context: SessionContext,
): Promise<void> {
  for (const spec of statement.users) {
    const name = resolveAccount(spec.account, context.access.account);
    const key = accountKey(name);
    const isOnlyPassword = [spec.plugin, statement.requireTls, statement.locked].every((option) => option === undefined);
    if (!isOnlyPassword || key !== accountKey(context.access.account)) context.access.require("CREATE USER");
    const account = accounts.get(key);
    if (account !== undefined) accounts.set(key, await changed(account, spec, statement, context));
    else if (statement.ifExists) context.evaluation.warn(accountErrors.missing("ALTER USER", name), "Note");
    else throw accountErrors.missing("ALTER USER", name);
  }
}

export function renameUsers(accounts: Map<string, Account>, { pairs }: Statement<"renameUser">, { access }: SessionContext): void {
  access.require("CREATE USER");
  for (const pair of pairs) {
    const [from, to] = [resolveAccount(pair.from, access.account), resolveAccount(pair.to, access.account)];
    checkName(to);
    const account = accounts.get(accountKey(from));
    if (account === undefined) throw accountErrors.missing("RENAME USER", from);
    if (accounts.has(accountKey(to))) throw accountErrors.exists("RENAME USER", to);
    accounts.delete(accountKey(from));
    accounts.set(accountKey(to), { ...account, ...to });
  }
}

export function dropUsers(accounts: Map<string, Account>, statement: Statement<"dropUser">, context: SessionContext): void {
  context.access.require("CREATE USER");
  for (const reference of statement.accounts) {
    const name = resolveAccount(reference, context.access.account);
    if (accounts.delete(accountKey(name))) continue;
    if (!statement.ifExists) throw accountErrors.missing("DROP USER", name);
    context.evaluation.warn(accountErrors.missing("DROP USER", name), "Note");
  }
  if (accounts.size === 0) throw notSupported("dropping the last account");
}

function checkName({ user, host }: Ast.Account): void {
  if (user === "") throw notSupported("anonymous accounts");
  if (user.length > userLengthMax) throw accountErrors.tooLong("user name", userLengthMax);
  if (host.length > hostLengthMax) throw accountErrors.tooLong("host", hostLengthMax);
  if (isHostName(host)) throw notSupported(`host names in accounts; use an address or a network instead of '${host}'`);
  if (!isWellFormedHost(host)) throw accountErrors.badHost(host);
}

async function changed(account: Account, spec: Ast.UserSpec, options: Ast.UserOptions, { world }: SessionContext): Promise<Account> {
  const withOptions = { ...account, requiresTls: options.requireTls ?? account.requiresTls, isLocked: options.locked ?? account.isLocked };
  if (spec.plugin === undefined && spec.password === undefined && spec.hash === undefined) return withOptions;
  const pluginName = spec.plugin?.toLowerCase() ?? account.plugin;
  const plugin = authPlugins.find((each) => each === pluginName);
  if (plugin === undefined) throw accountErrors.unknownPlugin(pluginName);
  if (account.hash !== "" && spec.password === undefined && spec.hash === undefined)
    throw notSupported("changing the plugin alone, which would clear the password; add BY 'password'");
  const password = Buffer.from(spec.password ?? "", "latin1");
  if (password.length > passwordLengthMax) throw accountErrors.tooLong("password", passwordLengthMax);
  const hash = spec.hash ?? (await hashPassword(plugin, password, world.random));
  if (!hashFormats[plugin].test(hash)) throw accountErrors.badHash();
  return { ...withOptions, plugin, hash };
}
