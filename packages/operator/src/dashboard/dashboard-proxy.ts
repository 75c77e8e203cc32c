/**
 * Lends a cluster's client certificate to one browser on this machine.
 *
 * The link's token is exchanged once for a cookie, which keeps other users of the machine out. Browsers send a cookie to every port of
 * a host, so it is limited to a random path that no other server knows. `createServer` refuses changes that other pages send.
 */
import { hash, timingSafeEqual } from "node:crypto";
import { type IncomingHttpHeaders, type IncomingMessage, request, type ServerResponse } from "node:http";
import { type Duplex, pipeline } from "node:stream";
import { causeText, type Endpoint, endpointOf, type TlsFiles, type World } from "@skein/base";
import { createServer } from "@skein/rpc";
import { hostErrors } from "../errors/host-errors.ts";
import { addressOf } from "../topology/instances.ts";

export interface ProxyOptions {
  /** `host:port` of masters or placement drivers. Any that accepts a connection will do. */
  readonly addresses: readonly string[];
  readonly tls: TlsFiles | undefined;
  /** 0 takes a free one. */
  readonly port: number;
}

export interface DashboardProxy extends AsyncDisposable {
  readonly link: string;
}

interface Upstream {
  readonly socket: Duplex;
  readonly host: string;
}

const connectMsMax = 5000;
const cookieName = "skein_dashboard";
const refusal = "The link works only once, in one browser. Run the dashboard command again for a new one.\n";

/** Throws if no address accepts a connection. */
export async function startDashboardProxy(world: World, options: ProxyOptions): Promise<DashboardProxy> {
  const connect = connector(world, options);
  (await connect()).socket.destroy();
  const secret = () => Buffer.from(world.random.bytes(16)).toString("hex");
  const [prefix, cookie, login] = [`/${secret()}`, `${cookieName}=${secret()}`, `/?token=${secret()}`];
  let isLinkUsed = false;
  const server = await createServer(world, {
    host: "127.0.0.1",
    port: options.port,
    http: (incoming, response) => {
      const { url = "", headers } = incoming;
      response.setHeader("referrer-policy", "no-referrer");
      if (!isLinkUsed && isSame(url, login)) {
        isLinkUsed = true;
        const granted = { location: `${prefix}/dashboard/`, "set-cookie": `${cookie}; Path=${prefix}/; HttpOnly; SameSite=Lax` };
        return void response.writeHead(303, granted).end();
      }
      const hasCookie = headers.cookie?.split("; ").some((each) => isSame(each, cookie));
      if (!hasCookie || !url.startsWith(`${prefix}/`)) return fail(response, 403, refusal);
      connect()
        .then((upstream) => forward(upstream, url.slice(prefix.length), incoming, response))
        .catch((error: unknown) => fail(response, 502, causeText(error)));
    },
  });
  return { link: `http://127.0.0.1:${server.port}${login}`, [Symbol.asyncDispose]: () => server.close() };
}

/** Stays with the address that last worked, so that a dead member delays only one request. */
function connector(world: World, { addresses, tls }: ProxyOptions): () => Promise<Upstream> {
  let endpoints: readonly Endpoint[] = addresses.flatMap((address) => endpointOf(address) ?? []);
  return async () => {
    let failure: unknown;
    for (const endpoint of endpoints) {
      try {
        const socket = await world.network.connect({ ...endpoint, ...(tls && { tls }), timeoutMs: connectMsMax });
        endpoints = [endpoint, ...endpoints.filter((other) => other !== endpoint)];
        return { socket, host: addressOf(tls?.serverName ?? endpoint.host, endpoint.port) };
      } catch (error) {
        failure = error;
      }
    }
    throw hostErrors.memberUnreachable([addresses.join(", ")], failure);
  };
}

function forward({ socket, host }: Upstream, path: string, incoming: IncomingMessage, response: ServerResponse): void {
  // The member must get neither the cookie nor this proxy's origin.
  const headers = { ...without(incoming.headers, /^(cookie|origin|referer|sec-.*|connection|keep-alive)$/), host };
  const outgoing = request({ method: incoming.method, path, headers, createConnection: () => socket }, (answer) => {
    response.writeHead(answer.statusCode ?? 502, without(answer.headers, /^(connection|keep-alive|transfer-encoding)$/));
    pipeline(answer, response, () => {});
  }).on("error", (error) => fail(response, 502, causeText(error)));
  if (response.closed) socket.destroy();
  response.once("close", () => socket.destroy());
  incoming.pipe(outgoing);
}

const without = (headers: IncomingHttpHeaders, names: RegExp) =>
  Object.fromEntries(Object.entries(headers).filter(([name]) => !names.test(name)));

const isSame = (given: string, wanted: string) => timingSafeEqual(hash("sha256", given, "buffer"), hash("sha256", wanted, "buffer"));

function fail(response: ServerResponse, status: number, text: string): void {
  if (response.headersSent) response.destroy();
  else response.writeHead(status, { "content-type": "text/plain; charset=utf-8", "x-content-type-options": "nosniff" }).end(text);
}
