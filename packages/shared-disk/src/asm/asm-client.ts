import { Semaphore, TaskGroup } from "@skein/base";
import { type Address, formatAddress } from "../config/address.ts";
import type { Tool } from "../config/tool.ts";
import { endpointName, endpointOf } from "../dcr/core/cluster-config.ts";
import { places } from "../dcr/core/layout.ts";
import { Registry } from "../dcr/registry.ts";
import type { WriteLease } from "../member/write-lease.ts";
import { connectForCalls } from "../voting/css-connection.ts";
import { AsmFile, type FileSession } from "./asm-file.ts";
import type { Catalog } from "./core/catalog.ts";
import { resolvePath } from "./core/paths.ts";
import { DataDisks, loadPathOf } from "./data-disks.ts";
import { asmErrors } from "./errors.ts";
import { type AsmRecord, asmCredential, type ClientCalls, callMsMax } from "./protocol.ts";

export interface AsmClientOptions {
  readonly dcrPaths: readonly string[];
  readonly seqno: number;
  /** Guards every write of a cluster member. */
  readonly lease?: WriteLease;
  /** The ASM server of this node by default. */
  readonly address?: Address;
}

export interface AsmClient extends AsyncDisposable, Pick<FileSession, "call" | "lost"> {
  /** An open file cannot be removed or truncated. */
  open(path: string): Promise<AsmFile>;
  /** Creates a file of zeros with its directories, and opens it. */
  create(path: string, sizeBytes: number): Promise<AsmFile>;
  groups(): Promise<Catalog[]>;
}

const pingMs = 1000;
const openCallsMax = 128;
const startSecondsMax = 10;

/** For tools. An ASM server says that it is ready a moment before CSS lets it take calls, and scripts go on at that line. */
export async function connectOnceStarted(tool: Tool, options: AsmClientOptions): Promise<AsmClient> {
  const { clock } = tool.world;
  const endMs = clock.monotonicMs() + startSecondsMax * tool.secondMs;
  for (;;) {
    try {
      return await connectToAsm(tool, options);
    } catch (error) {
      if (!asmErrors.connectionLost.is(error) || clock.monotonicMs() > endMs) throw error;
    }
    await clock.sleep(tool.secondMs / 4, tool.signal);
  }
}

export async function connectToAsm(tool: Tool, options: AsmClientOptions): Promise<AsmClient> {
  await using registry = await Registry.open(tool, options.dcrPaths);
  const { config } = await registry.latestState();
  const record = await registry.disks.read<AsmRecord>(places.asm);
  const address = options.address ?? endpointOf(config, "ASM", options.seqno);
  if (typeof record?.token !== "string" || !address) throw asmErrors.connectionLost(endpointName(config, "ASM", options.seqno));
  return await openAsmClient(tool, address, record.token, new DataDisks(tool, loadPathOf(config, options.seqno), options.lease));
}

/** The client owns `disks`. It outlives the tool's signal, because a server still writes while it stops. */
async function openAsmClient({ world }: Tool, { host, port }: Address, token: string, disks: DataDisks): Promise<AsmClient> {
  await using starting = new AsyncDisposableStack();
  starting.use(disks);
  const tasks = starting.use(new TaskGroup());
  const lost = () => asmErrors.connectionLost(formatAddress({ host, port }));
  const connection = starting.use(
    await connectForCalls<ClientCalls>(
      world,
      { host, port },
      { credential: asmCredential(token), signal: tasks.signal, lost, greetMsMax: callMsMax, callMsMax },
    ),
  );
  await connection.call("ping", {});
  tasks.spawn(async (signal) => {
    for (;;) {
      await world.clock.sleep(pingMs, signal);
      await connection.call("ping", {});
    }
  });
  const permits = new Semaphore(openCallsMax);
  const call: FileSession["call"] = async (name, request) => {
    using _permit = await permits.acquire();
    return await connection.call(name, request);
  };
  const session = { clock: world.clock, disks, call, lost: tasks.signal };
  const open = async (path: string) => new AsmFile(session, await call("open", { path: resolvePath(path) }));
  const resources = starting.move();
  return {
    call,
    open,
    lost: tasks.signal,
    create: (path, sizeBytes) => call("create", { path, sizeBytes }).then(() => open(path)),
    groups: async () => Promise.all((await call("groupNames", {})).map((group) => call("catalog", { group }))),
    [Symbol.asyncDispose]: () => resources.disposeAsync(),
  };
}
