import { mkdtempDisposable, realpath, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { freePort, nodeWorld } from "@skein/base";
import { checkoutFolder } from "@skein/servers";
import { expect, test, vi } from "vitest";
import { launchBrowser } from "../support/browser.ts";

test("with TLS, the page and its changes need the client certificate, or the proxy that holds it", async () => {
  const world = nodeWorld();
  await using stack = new AsyncDisposableStack();
  const cwd = stack.use(await mkdtempDisposable(join(tmpdir(), "skein-dashboard-"))).path;
  const skein = join(checkoutFolder, "bin/skein");
  await world.processes.run(skein, ["certs", "--dir", ".", "own"], { cwd });
  const address = `127.0.0.1:${await freePort(world)}`;
  const flags =
    `-master-addr ${address} -ssl-ca ca.crt -ssl-cert server-own.crt -ssl-key server-own.pem -cert-allowed-cn client,server`.split(" ");
  const master = world.processes.spawn(join(checkoutFolder, "bin/dm-master"), flags, { cwd, outputFile: join(cwd, "out") });
  stack.defer(async () => {
    master.kill("SIGKILL");
    await master.exited;
  });
  const browser = stack.use(await launchBrowser());
  const origin = `https://${address}`;
  const clientCertificates = [{ origin, certPath: join(cwd, "client.crt"), keyPath: join(cwd, "client.pem") }];
  const page = await browser.newPage({ ignoreHTTPSErrors: true, clientCertificates });
  await vi.waitFor(async () => expect((await page.goto(`${origin}/dashboard`))?.status()).toBe(200), { timeout: 60_000, interval: 500 });

  // A script stands for the browser, which is given a file that leads to the proxy.
  await writeFile(join(cwd, "browser"), '#!/bin/sh\nln -s "$1" opened.html\n', { mode: 0o755 });
  const proxy = world.processes.spawn(skein, ["dashboard", "--certs", ".", address], { cwd, env: { BROWSER: join(cwd, "browser") } });
  stack.defer(async () => {
    proxy.kill("SIGINT");
    await proxy.exited;
  });
  const proxied = await browser.newPage();
  await proxied.goto(`file://${await vi.waitFor(() => realpath(join(cwd, "opened.html")), 60_000)}`, { waitUntil: "commit" });
  for (const each of [page, proxied]) {
    await each.getByRole("button", { name: "Add source" }).waitFor();
    expect(await each.evaluate("fetch('api/v1/tasks/none/stop', { method: 'POST' }).then((answer) => answer.text())")).toContain("46018");
  }

  const stranger = await browser.newPage({ ignoreHTTPSErrors: true });
  expect(await (await stranger.goto(`${origin}/dashboard`))?.text()).toContain("code=62004");
});
