import { mkdtempDisposable } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { freePort, nodeWorld } from "@skein/base";
import { checkoutFolder } from "@skein/servers";
import { expect, test, vi } from "vitest";
import { launchBrowser } from "../support/browser.ts";

test("with TLS, the page and its changes need the client certificate", async () => {
  const world = nodeWorld();
  await using stack = new AsyncDisposableStack();
  const cwd = stack.use(await mkdtempDisposable(join(tmpdir(), "skein-dashboard-"))).path;
  const request = "req -x509 -newkey rsa:2048 -nodes -keyout own.key -out own.pem -subj /CN=own -addext subjectAltName=IP:127.0.0.1";
  await world.processes.run("openssl", request.split(" "), { cwd });
  const address = `127.0.0.1:${await freePort(world)}`;
  const flags = `-master-addr ${address} -ssl-ca own.pem -ssl-cert own.pem -ssl-key own.key -cert-allowed-cn own`.split(" ");
  const master = world.processes.spawn(join(checkoutFolder, "bin/dm-master"), flags, { cwd, outputFile: join(cwd, "out") });
  stack.defer(async () => {
    master.kill("SIGKILL");
    await master.exited;
  });
  const browser = stack.use(await launchBrowser());
  const origin = `https://${address}`;
  const clientCertificates = [{ origin, certPath: join(cwd, "own.pem"), keyPath: join(cwd, "own.key") }];
  const page = await browser.newPage({ ignoreHTTPSErrors: true, clientCertificates });
  await vi.waitFor(async () => expect((await page.goto(`${origin}/dashboard`))?.status()).toBe(200), { timeout: 60_000, interval: 500 });
  await page.getByRole("button", { name: "Add source" }).waitFor();
  expect(await page.evaluate("fetch('api/v1/tasks/none/stop', { method: 'POST' }).then((answer) => answer.text())")).toContain("46018");

  const stranger = await browser.newPage({ ignoreHTTPSErrors: true });
  expect(await (await stranger.goto(`${origin}/dashboard`))?.text()).toContain("code=62004");
});
