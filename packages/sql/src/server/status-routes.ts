import type { RequestListener } from "node:http";
import { builtFrom, causeText } from "@skein/base";
import { Registry } from "prom-client";
import type { SqlService } from "../session/sql-service.ts";
import { serverVersion } from "../session/variables/definitions.ts";

export interface StatusSource {
  /** Null while the server is starting or stopping. */
  service: SqlService | null;
  readonly metrics: (service: SqlService) => Registry[];
}

export function statusRoutes(source: StatusSource): RequestListener {
  const { commit } = builtFrom();
  return (request, response) => {
    const send = (status: number, body: string, type = "text/plain; charset=utf-8") =>
      response.writeHead(status, { "content-type": type }).end(body);
    const { service } = source;
    const [path] = (request.url ?? "").split("?");
    if (path !== "/status" && path !== "/metrics") send(404, "not found; this port serves /status and /metrics\n");
    else if (request.method !== "GET" && request.method !== "HEAD") send(405, "use GET\n");
    else if (service === null) send(503, "the server is starting or stopping\n");
    else if (path === "/status")
      send(200, JSON.stringify({ connections: service.sessions.size, version: serverVersion, git_hash: commit }), "application/json");
    else {
      const registry = Registry.merge(source.metrics(service));
      registry.metrics().then(
        (text) => send(200, text, registry.contentType),
        (error: unknown) => send(500, causeText(error)),
      );
    }
  };
}
