/** Every HTTP route and gRPC method of every server, collected from the sources so that a new one cannot be forgotten. */
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { isRecord } from "@skein/base";
import { operations } from "../../packages/migration/src/openapi/document.ts";
import { pdComponents } from "../../packages/placement/src/server/components.ts";
import { type ApiOptions, processRoutes } from "../../packages/placement/src/server/http-api.ts";
import { readSources, root } from "../house/files.ts";

const sources = readSources(/^packages\/(?!cli|operator|shared-disk|servers|sim|base|rpc)[^/]+\/src\/(?!.*testing\/).*(?<!\.test)\.ts$/);

/** As `METHOD /path`, with `1` for each parameter. */
export function httpRoutes(): string[] {
  // The handlers are not called, so the routes need none of a running server's parts.
  const ofPd = [...processRoutes({} as ApiOptions), ...pdComponents().flatMap((component) => component.routes?.() ?? [])];
  const ofMaster = ["/api/v1", "/dashboard/api/v1"].flatMap((base) =>
    operations.map(({ method, path }) => ({ method, path: base + path })),
  );
  // The other servers match paths in code.
  const written = [...sources].flatMap(([file, text]) =>
    [...text.matchAll(/"(\/[a-z][\w./{}-]*)"/g)].flatMap(([, path]) =>
      ["GET", "POST", "PUT", "DELETE"].map((method) => ({ method, path: (file.endsWith("gateway.ts") ? "/apis/v1alpha1" : "") + path })),
    ),
  );
  return [
    ...new Set([...ofPd, ...ofMaster, ...written].map(({ method, path }) => `${method} ${path.replaceAll(/:\w+|\{.*?\}|\*/g, "1")}`)),
  ];
}

/** As `/package.Service/Method`. */
export async function grpcMethods(): Promise<string[]> {
  const paths = new Set<string>();
  for (const [file, text] of sources) {
    if (!/\bservice\("/.test(text)) continue;
    for (const value of Object.values((await import(pathToFileURL(join(root, file)).href)) as object)) {
      const methods = isRecord(value) ? value["methods"] : undefined;
      if (!isRecord(methods)) continue;
      for (const method of methods instanceof Map ? methods.values() : Object.values(methods)) paths.add((method as { path: string }).path);
    }
  }
  return [...paths];
}
