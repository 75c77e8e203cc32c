import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { nodeWorld, Secret } from "@skein/base";
import { createServer } from "@skein/rpc";
import { expect, onTestFinished, test } from "vitest";
import { readSettings } from "./settings.ts";
import { startViewer } from "./viewer.ts";

const world = nodeWorld();

test("data needs the login, and only two calls reach Prometheus", async () => {
  const folder = await mkdtemp(join(tmpdir(), "skein-viewer-test-"));
  onTestFinished(() => rm(folder, { recursive: true }));
  await writeFile(join(folder, "bad.json"), "{");
  await writeFile(join(folder, "good.json"), '\ufeff{"title": "Good"}');
  const address = { host: "127.0.0.1", port: 0 };
  await using upstream = await createServer(world, {
    ...address,
    http: ({ url = "" }, response) => (url.includes("alerts") ? response.destroy() : response.end(url)),
  });
  const prometheus = new URL(`http://127.0.0.1:${upstream.port}/`);
  const settings = { ...address, basePath: "/graphs", login: new Secret("admin:pä:ss"), prometheus, dashboardFolders: [folder] };
  await using viewer = await startViewer(world, settings, join(import.meta.dirname, "../../web"));
  const get = async (path: string, login = "admin:pä:ss") => {
    const response = await fetch(`http://127.0.0.1:${viewer.port}${path}`, {
      headers: { authorization: `Basic ${Buffer.from(login).toString("base64")}` },
    });
    return `${response.status} ${await response.text()}`;
  };

  for (const path of ["/login", "/graphs", "/api/health"]) expect(await get(path, "")).toMatch(/^200 .*not Grafana/s);
  for (const path of ["/api/dashboards", "/api/v1/query_range", "/api/v1/alerts"]) expect(await get(path, "admin:admin")).toMatch(/^401/);
  expect(await get("/api/dashboards")).toMatch(/^200 .*Cannot read bad.json.*"Good"/);
  expect(await get("/graphs/api/v1/query_range?query=up")).toBe("200 /api/v1/query_range?query=up");
  expect(await get("/api/v1/status/config")).toMatch(/^404/);
  expect(await get("/api/v1/alerts")).toMatch(/^502 .*code=80902/);
});

test.each(["", "[security]\nadmin_password =\n"])("does not start without a password: %j", async (ini) => {
  const folder = await mkdtemp(join(tmpdir(), "skein-viewer-test-"));
  onTestFinished(() => rm(folder, { recursive: true }));
  for (const name of ["datasources", "dashboards"]) await mkdir(join(folder, "conf/provisioning", name), { recursive: true });
  await writeFile(join(folder, "conf/provisioning/datasources/a.yml"), "datasources: [{type: prometheus, url: 'http://127.0.0.1:1'}]");
  const read = (text: string) => writeFile(join(folder, "ini"), text).then(() => readSettings(world.disk, join(folder, "ini"), folder));
  await expect(read(ini)).rejects.toThrow(/code=80901.*admin_password is empty/s);
  expect((await read("[security]\nadmin_password = own")).login?.reveal()).toBe("admin:own");
});

test("names a missing settings file", async () => {
  await expect(readSettings(world.disk, "missing.ini", ".")).rejects.toThrow(/code=80901.*missing.ini/);
});
