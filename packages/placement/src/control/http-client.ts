/** Sends HTTP/1 requests to the first reachable placement driver. Uses TLS if certificates are given or found, regardless of the URL scheme. */
import { request as httpRequest } from "node:http";
import { request as httpsRequest, type RequestOptions } from "node:https";
import { causeText, decodePem, findClientCertificate, type Terminal, type TlsFiles, type World } from "@skein/base";
import { NoEndpoint, type PdAnswer } from "./command.ts";

export interface TlsPaths {
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
}

export interface HttpClient {
  request(method: string, path: string, body: string | undefined, signal: AbortSignal): Promise<PdAnswer>;
}

const timeoutMs = 30_000;
const bodyBytesMax = 512 * 1024 * 1024;

/** `addresses`: a comma list, with or without schemes. */
export function createHttpClient(world: World, addresses: string, paths: TlsPaths, env: Terminal["env"]): HttpClient {
  const endpoints = addresses
    .split(",")
    .map((each) =>
      each
        .trim()
        .replace(/^[a-z]+:\/\//i, "")
        .replace(/\/+$/, "")
        .replace(/^(?=:)/, "127.0.0.1"),
    )
    .filter((each) => each !== "");
  const read = async (path: string) => decodePem(await world.disk.readFile(path), path);
  const loadTls = async (): Promise<TlsFiles | undefined> => {
    const given = Object.entries(paths).filter(([, path]) => path !== "");
    if (given.length === 0) return findClientCertificate(world, env, endpoints);
    return Object.fromEntries(await Promise.all(given.map(async ([part, path]) => [part, await read(path)])));
  };
  let loaded: Promise<TlsFiles | undefined> | undefined;

  function ask(url: string, tls: TlsFiles | undefined, method: string, body: string | undefined, signal: AbortSignal): Promise<PdAnswer> {
    const { serverName, ...secrets } = tls ?? {};
    return new Promise((resolve, reject) => {
      const send = tls === undefined ? httpRequest : httpsRequest;
      const request = send(
        url,
        {
          method,
          ...(secrets as RequestOptions),
          agent: false,
          signal,
          headers: {
            // Node checks the server's certificate against this name.
            ...(serverName !== undefined && { host: serverName }),
            ...(body !== undefined && { "content-type": "application/json", "content-length": Buffer.byteLength(body) }),
          },
        },
        (response) => {
          const chunks: Buffer[] = [];
          let size = 0;
          response.on("data", (chunk: Buffer) => {
            chunks.push(chunk);
            size += chunk.length;
            if (size > bodyBytesMax) request.destroy(new Error("the answer is too long"));
          });
          response.on("end", () => resolve({ status: response.statusCode ?? 0, text: Buffer.concat(chunks).toString("utf8") }));
          response.on("error", reject);
        },
      );
      request.setTimeout(timeoutMs, () => request.destroy(new Error(`no answer within ${timeoutMs / 1000} s`)));
      request.on("error", reject);
      request.end(body);
    });
  }

  return {
    request: async (method, path, body, signal) => {
      const tls = await (loaded ??= loadTls()).catch((error: unknown) => {
        throw new NoEndpoint(`cannot read the certificates: ${causeText(error)}`);
      });
      let last = "no address was given";
      for (const endpoint of endpoints) {
        const url = `${tls === undefined ? "http" : "https"}://${endpoint}${path}`;
        try {
          return await ask(url, tls, method, body, signal);
        } catch (error) {
          if (signal.aborted) throw error;
          last = `${method} ${url}: ${error instanceof Error ? error.message || (error as { code?: string }).code : String(error)}`;
        }
      }
      throw new NoEndpoint(`after trying all endpoints, no endpoint is available, the last error we met: ${last}`);
    },
  };
}
