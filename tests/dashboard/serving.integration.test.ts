/** What both servers guarantee about the page, without a browser. */
import { freePort, nodeWorld } from "@skein/base";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { startTestMaster } from "../../packages/migration/src/testing/master.ts";
import { startTestPd } from "../../packages/placement/src/server/testing/pd-harness.ts";

const stack = new AsyncDisposableStack();
const urls = { migration: "", regions: "" };

beforeAll(async () => {
  const world = nodeWorld();
  const pd = stack.use(await startTestPd());
  const address = `127.0.0.1:${await freePort(world)}`;
  stack.adopt(await startTestMaster(world, { name: "master", folder: pd.folder, address }), (master) => master.close());
  Object.assign(urls, { migration: `http://${address}`, regions: pd.url });
});
afterAll(() => stack.disposeAsync());

describe.each([
  ["migration", "/apis/v1alpha1/tasks"],
  ["regions", "/pd/api/v1/config"],
] as const)("%s", (part, change) => {
  test("the page opens on its own part and may load nothing from elsewhere", async () => {
    const page = await fetch(`${urls[part]}/dashboard`);
    expect(await page.text()).toContain(`data-part="${part}"`);
    expect(page.headers.get("content-security-policy")).toContain("default-src 'self'");
    expect(await (await fetch(new URL("main.js", page.url))).text()).toContain("New task");
  });

  test("changes are taken from its own origin and from programs, not from other pages", async () => {
    const status = async (headers: Record<string, string>) =>
      (await fetch(urls[part] + change, { method: "POST", body: "{}", headers })).status;
    const other = part === "regions" ? urls.migration : urls.regions;
    for (const headers of [{ origin: other }, { origin: "null" }, { "sec-fetch-site": "same-site" }])
      expect(await status(headers)).toBe(403);
    for (const headers of [{}, { origin: urls[part] }, { "sec-fetch-site": "same-origin" }]) expect(await status(headers)).toBe(200);
  });
});

test("without --openapi, only the page's own operations answer", async () => {
  expect(await (await fetch(`${urls.migration}/dashboard/api/v1/cluster/overview`)).json()).toEqual({ sources: [], locks: [] });
  for (const path of ["/api/v1/cluster/overview", "/dashboard/api/v1/tasks/templates"])
    expect((await fetch(urls.migration + path)).status).toBe(404);
});
