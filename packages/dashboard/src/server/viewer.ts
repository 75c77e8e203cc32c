/** Serves the page, the dashboards, and the two read-only Prometheus calls that the page needs. */
import { hash, timingSafeEqual } from "node:crypto";
import type { IncomingMessage } from "node:http";
import { basename, join } from "node:path";
import { causeText, type Disk, decodeText, type World } from "@skein/base";
import { createServer, type RpcServer } from "@skein/rpc";
import { parseGrafana } from "../core/grafana-format.ts";
import type { Dashboard } from "../core/model.ts";
import { dashboardErrors } from "../errors.ts";
import type { Settings } from "./settings.ts";

const queryMsMax = 15_000;
const answerBytesMax = 16 * 1024 * 1024;

const page = { file: "index.html", type: "text/html; charset=utf-8" };
/** They hold no data, so they need no login. The operator probes `/login`. */
const assets = new Map([
  ["/", page],
  ["/login", page],
  ["/main.js", { file: "main.js", type: "text/javascript" }],
  ["/style.css", { file: "style.css", type: "text/css" }],
]);

const commonHeaders = {
  "cache-control": "no-store",
  "content-type": "application/json",
  "content-security-policy": "default-src 'self'; img-src data:; frame-ancestors 'none'",
  "x-content-type-options": "nosniff",
};

interface Answer {
  readonly status: number;
  readonly body: string | Uint8Array;
  readonly headers?: Readonly<Record<string, string>>;
}

const json = (status: number, value: unknown): Answer => ({ status, body: JSON.stringify(value) });

export function startViewer(world: World, settings: Settings, assetFolder: string): Promise<RpcServer> {
  return createServer(world, {
    host: settings.host,
    port: settings.port,
    // The viewer only reads metrics, and has a login of its own.
    access: { isPublicPath: () => true },
    limits: { connectionsMax: 200 },
    http: (request, response) =>
      void answer(world.disk, settings, assetFolder, request)
        .catch((error: unknown) => json(dashboardErrors.prometheusUnreachable.is(error) ? 502 : 500, { error: causeText(error) }))
        .then(({ status, body, headers }) => response.writeHead(status, { ...commonHeaders, ...headers }).end(body)),
  });
}

async function answer(disk: Disk, settings: Settings, assetFolder: string, request: IncomingMessage): Promise<Answer> {
  if (request.method !== "GET" && request.method !== "HEAD") return json(405, { error: "this server is read-only" });
  const [fullPath = "", query = ""] = (request.url ?? "").split(/\?(.*)/);
  const { basePath } = settings;
  if (fullPath === basePath) return { status: 302, body: "", headers: { location: `${basePath}/` } };
  const path = fullPath.startsWith(`${basePath}/`) ? fullPath.slice(basePath.length) : fullPath;
  const asset = assets.get(path);
  if (asset !== undefined)
    return { status: 200, body: await disk.readFile(join(assetFolder, asset.file)), headers: { "content-type": asset.type } };
  if (path === "/api/health") return json(200, { server: "Skein dashboard viewer (not Grafana)" });
  if (!isAllowed(settings, request)) {
    const headers = { "www-authenticate": 'Basic realm="Skein", charset="UTF-8"' };
    return { ...json(401, { error: "Reload the page and sign in with the username and password of grafana_servers." }), headers };
  }
  if (path === "/api/dashboards") return json(200, { data: await readDashboards(disk, settings.dashboardFolders) });
  if (path === "/api/v1/query_range" || path === "/api/v1/alerts") return askPrometheus(new URL(`.${path}?${query}`, settings.prometheus));
  return json(404, { error: "not found; this is Skein's dashboard viewer, which does not have Grafana's API" });
}

function isAllowed({ login }: Settings, request: IncomingMessage): boolean {
  const given = Buffer.from(/^Basic (.*)/i.exec(request.headers.authorization ?? "")?.[1] ?? "", "base64");
  return login === null || timingSafeEqual(hash("sha256", given, "buffer"), hash("sha256", login.reveal(), "buffer"));
}

async function readDashboards(disk: Disk, folders: readonly string[]): Promise<Dashboard[]> {
  const found: Dashboard[] = [];
  for (const folder of folders)
    for (const name of (await disk.list(folder)).filter((each) => each.endsWith(".json"))) {
      const id = basename(name, ".json");
      try {
        found.push(parseGrafana(id, decodeText(await disk.readFile(join(folder, name)), name)));
      } catch (error) {
        // One bad file must not hide the others.
        found.push({ id, title: name, panels: [{ title: `Cannot read ${name}`, description: causeText(error), unit: "", targets: [] }] });
      }
    }
  return found;
}

async function askPrometheus(url: URL): Promise<Answer> {
  try {
    const response = await fetch(url, { redirect: "error", signal: AbortSignal.timeout(queryMsMax) });
    const chunks: Uint8Array[] = [];
    let length = 0;
    for await (const chunk of response.body ?? []) {
      chunks.push(chunk);
      length += chunk.length;
      if (length > answerBytesMax) throw new Error(`the answer is larger than ${answerBytesMax} bytes`);
    }
    return { status: response.status, body: Buffer.concat(chunks) };
  } catch (error) {
    throw dashboardErrors.prometheusUnreachable([url.host], (error as Error).cause ?? error);
  }
}
