/** What a command of `tiup dm` and `tiup cluster` declares, and what it gets to work with. */
import type { CommandShape, Flag, World } from "@skein/base";
import type { Environment } from "../home/home.ts";
import type { MemberHttp } from "../members/member-http.ts";
import type { Credential } from "../remote/credentials.ts";
import type { Host } from "../remote/host.ts";
import type { Cluster, ClusterStore } from "../run/cluster-store.ts";
import type { Output } from "../run/output.ts";
import type { Instance, Kind, Topology } from "../topology/types.ts";
import type { Prompts } from "./prompts.ts";

export interface Command extends CommandShape {
  /** Both, unless stated. */
  readonly kinds?: readonly Kind[];
  /** Flags that only `tiup cluster` takes. */
  readonly clusterFlags?: readonly Flag[];
  /** The least and the greatest number of arguments; none unless stated. */
  readonly argCount?: readonly [number, number];
  /** The command takes `--dry-run`, and the cluster that its first argument names is locked while it runs. */
  readonly changes?: boolean;
  /** A changing command is refused while the cluster has an unfinished operation, unless this is set. */
  readonly allowsUnfinished?: boolean;
  /** Whether these flags ask to resume the unfinished command line. Undefined: only repeating that line does. */
  readonly resumes?: (flags: Flags, unfinished: string) => boolean | undefined;
  readonly subcommands?: readonly Command[];
  readonly run?: (context: Context) => Promise<void>;
}

export interface Context {
  readonly world: World;
  readonly env: Environment;
  readonly kind: Kind;
  /** From `tiup` on. */
  readonly commandLine: string;
  /** Equal for command lines that ask for the same change. */
  readonly identity: string;
  readonly args: readonly string[];
  readonly flags: Flags;
  /** The audit entry of this command. */
  readonly auditId: string;
  readonly isDryRun: boolean;
  /** Aborts on Ctrl-C. */
  readonly signal: AbortSignal;
  readonly output: Output;
  readonly prompts: Prompts;
  /** Holds `clusters/`, `audit/` and `packages/`. */
  readonly storage: string;
  readonly clusters: ClusterStore;
  /** The cluster that the first argument names. */
  cluster(): Promise<Cluster>;
  /** Locks a further cluster name until the command ends. */
  lock(name: string): Promise<void>;
  /** Logs in as the deploy user with the cluster's key, unless `account` is given. */
  host(cluster: Cluster, at: Pick<Instance, "manageHost" | "sshPort">, account?: Account): Host;
  /** The account that `loginFlags` describe. Asks for a password at most once. */
  account(topology?: Topology): Promise<Account>;
  /** A client for the members' APIs, with the cluster's certificates if it uses TLS. */
  http(cluster: Cluster, timeoutMs: number): Promise<MemberHttp>;
  /** Runs another command line within this one. */
  dispatch(argv: readonly string[]): Promise<void>;
}

export interface Account {
  readonly user: string;
  readonly credential: Credential;
}

/** A flag that the command does not declare reads as empty. */
export interface Flags {
  has(name: string): boolean;
  text(name: string): string;
  bool(name: string): boolean;
  number(name: string): number;
  list(name: string): readonly string[];
}
