/** Common handling of all calls: forwarding to the leader, the cluster check, and errors as headers. */
import type { World } from "@skein/base";
import { isCodedError, type TlsFiles } from "@skein/base";
import type { pdpb } from "@skein/kvproto";
import {
  type CallContext,
  createRpcClient,
  type Handlers,
  type Input,
  type RpcClient,
  RpcError,
  type StreamCall,
  type StreamListener,
  type StreamMethod,
  type UnaryMethod,
} from "@skein/rpc";
import { pdErrors } from "../../errors.ts";
import type { Pd } from "../pd.ts";
import { HeaderRefusal } from "../services.ts";

export type PdHandlers = Handlers<typeof pdpb.pd.methods>;
export type Calls = ReturnType<typeof createCalls>;

export interface CallsOptions {
  readonly world: World;
  readonly pd: Pd;
  readonly clientUrls: readonly string[];
  readonly tls?: TlsFiles;
}

const forwardedHost = "pd-forwarded-host";

type Answered = { readonly header: pdpb.ResponseHeader | null };
type Asked = { readonly header: { readonly cluster_id: bigint } | null };

export function createCalls(options: CallsOptions) {
  const { pd, world } = options;
  const header = { cluster_id: pd.clusterId };
  const failure = (type: pdpb.ErrorType, message: string) => ({ header: { cluster_id: pd.clusterId, error: { type, message } } });
  const isOwn = (host: string) => options.clientUrls.some((url) => sameHost(url, host));
  const clients = new Map<string, RpcClient>();
  const clientOf = (host: string): RpcClient => {
    let client = clients.get(host);
    if (client === undefined) {
      // Callers choose the host: a wrong one must not pile up connections.
      if (clients.size >= 16) for (const [each, old] of clients) if (clients.delete(each)) old.close();
      client = createRpcClient(world, host, options.tls === undefined ? {} : { tls: options.tls });
      clients.set(host, client);
    }
    return client;
  };

  /** Where to forward a call, or null to serve it here. Throws when this member can do neither. */
  const elsewhere = (context: CallContext): RpcClient | null => {
    if (pd.isLeader) return null;
    const host = context.metadata(forwardedHost);
    if (host !== null && host !== "" && !isOwn(host)) return clientOf(host);
    throw notLeader();
  };
  const checkCluster = (request: Asked) => {
    const got = request.header?.cluster_id ?? 0n;
    if (got !== pd.clusterId) throw new RpcError("failed_precondition", pdErrors.mismatchedCluster.message(pd.clusterId, got));
  };

  /** Errors go into the response header. `isEarly`: served before the cluster is bootstrapped. */
  const unary =
    <Q extends Asked, A extends Answered>(
      method: UnaryMethod<Q, A>,
      handle: (request: Q, context: CallContext) => NoInfer<Input<A>> | Promise<NoInfer<Input<A>>>,
      isEarly = false,
    ) =>
    async (request: Q, context: CallContext): Promise<Input<A>> => {
      const other = elsewhere(context);
      if (other !== null) return (await other.request(method, request as Input<Q>, { signal: context.signal })) as Input<A>;
      checkCluster(request);
      if (!isEarly && !pd.isServing) return failure("NOT_BOOTSTRAPPED", "cluster is not bootstrapped") as Input<A>;
      try {
        return await handle(request, context);
      } catch (error) {
        return refused(error) as Input<A>;
      }
    };
  const refused = (error: unknown) => {
    if (error instanceof HeaderRefusal) return failure(error.type, error.message);
    if (pdErrors.notLeader.is(error)) throw notLeader();
    if (pdErrors.storeTombstone.is(error)) return failure("STORE_TOMBSTONE", error.detail);
    if (isCodedError(error)) return failure("UNKNOWN", error.detail);
    throw error;
  };

  const stream =
    <Q, A>(method: StreamMethod<Q, A>, start: (call: StreamCall<NoInfer<A>>) => StreamListener<NoInfer<Q>>) =>
    (call: StreamCall<A>): StreamListener<Q> => {
      const other = elsewhere(call.context);
      if (other === null) return start(call);
      const onward = other.open(
        method,
        {
          message: (message) => void call.send(message as Input<A>),
          over: (error) => (error === null ? call.end() : call.fail(error)),
        },
        { signal: call.context.signal },
      );
      return { message: (message) => void onward.send(message as Input<Q>), end: () => onward.end(), gone: () => onward.cancel() };
    };

  const close = () => {
    for (const client of clients.values()) client.close();
    clients.clear();
  };
  return { header, unary, stream, checkCluster, refused, close };
}

export function notLeader(): RpcError {
  return new RpcError("unavailable", "not leader");
}

/** `http://127.0.0.1:2379` and `localhost:2379` are one. */
function sameHost(a: string, b: string): boolean {
  return plainHost(a) === plainHost(b);
}

function plainHost(url: string): string {
  return url
    .replace(/^https?:\/\//, "")
    .replace(/\/$/, "")
    .replace(/^(localhost|\[::1\])(?=:)/, "127.0.0.1");
}
