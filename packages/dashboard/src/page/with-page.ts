/** Adds the dashboard to a server's HTTP interface. Nothing of the page is loaded before the first request for it. */
import type { RequestListener, ServerResponse } from "node:http";
import { dashboardErrors } from "../errors.ts";
import type { BuiltPage } from "./build-page.ts";

const assets = new Map([
  ["/dashboard/", { file: "index.html", type: "text/html" }],
  ["/dashboard/main.js", { file: "main.js", type: "text/javascript" }],
  ["/dashboard/page.css", { file: "page.css", type: "text/css" }],
]);

/** The browser itself refuses other hosts, frames, and any text that is used as markup. */
const policy =
  "default-src 'self'; img-src data:; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'";

/** `part` is what the page shows first. Requests that the page does not answer go to `next`. */
export function withPage(part: "migration" | "regions", next: RequestListener): RequestListener {
  let page: Promise<BuiltPage> | undefined;
  return (request, response) => {
    if (request.method !== "GET" && request.method !== "HEAD") return next(request, response);
    const [path = ""] = (request.url ?? "").split("?", 1);
    // Relative, so that it works below a proxy's prefix.
    if (path === "/dashboard") return void response.writeHead(302, { location: "dashboard/" }).end();
    const asset = assets.get(path);
    if (asset === undefined) return next(request, response);
    page ??= import("./build-page.ts").then(({ buildPage }) => buildPage());
    page.then(
      ({ files }) => send(response, 200, asset.type, (files[asset.file] ?? "").replace('data-part=""', `data-part="${part}"`)),
      (error: unknown) => {
        page = undefined;
        send(response, 500, "text/plain", dashboardErrors.pageNotBuilt([], error).message);
      },
    );
  };
}

function send(response: ServerResponse, status: number, type: string, body: string): void {
  response.writeHead(status, {
    "cache-control": "no-store",
    "content-security-policy": policy,
    "content-type": `${type}; charset=utf-8`,
    "x-content-type-options": "nosniff",
  });
  response.end(body);
}
