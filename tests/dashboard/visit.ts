/** A visit to the dashboard. With SKEIN_SCREENSHOTS set to a folder, every look is saved there. */
import { join } from "node:path";
import type { Browser } from "playwright-core";
import { expect } from "vitest";

const screens = [
  { name: "phone", width: 360, height: 740, colorScheme: "dark" },
  { name: "desktop", width: 1200, height: 740, colorScheme: "light" },
] as const;

export async function visit(browser: Browser, address: string) {
  const page = await browser.newPage();
  page.setDefaultTimeout(60_000);
  const faults: string[] = [];
  const answers: Promise<string>[] = [];
  page.on("pageerror", (error) => faults.push(error.message));
  page.on("console", (message) => /Content Security|Trusted/.test(message.text()) && faults.push(message.text()));
  page.on("request", (request) => new URL(request.url()).host !== address && faults.push(request.url()));
  page.on("response", (response) => answers.push(response.text().catch(() => "")));
  await page.goto(`http://${address}/dashboard`);
  const dialog = page.getByRole("dialog");
  return {
    page,
    received: async () => (await Promise.all(answers)).join("\n"),
    see: (text: string | RegExp) => page.getByText(text).first().waitFor(),
    /** By keyboard, as are `confirm` and `go`. */
    press: (name: string) => page.getByRole("button", { name, exact: true }).press("Enter"),
    confirm: async (name: string) => {
      await dialog.getByRole("button", { name, exact: true }).press("Enter");
      await dialog.waitFor({ state: "detached" });
    },
    go: (name: string) => page.getByRole("link", { name, exact: true }).press("Enter"),
    fill: async (values: Readonly<Record<string, string | number>>) => {
      for (const [label, value] of Object.entries(values)) await dialog.getByLabel(label, { exact: true }).fill(String(value));
    },
    /** On both screens: nothing scrolls sideways, every control has a name, and nothing has failed or left the server. */
    look: async (title: string) => {
      for (const { name, colorScheme, ...size } of screens) {
        await page.setViewportSize(size);
        await page.emulateMedia({ colorScheme });
        const overflows = "[...document.querySelectorAll('html, dialog, figure')].some((each) => each.scrollWidth > each.clientWidth)";
        await expect.poll(() => page.evaluate(overflows), { timeout: 20_000, message: `${title}, ${name}` }).toBe(false);
        const folder = process.env["SKEIN_SCREENSHOTS"];
        if (folder !== undefined) await page.screenshot({ path: join(folder, `${title}-${name}.png`), fullPage: true });
      }
      expect(await page.locator("body").ariaSnapshot()).not.toMatch(
        /- (?:button|link|textbox|spinbutton|checkbox|radio|progressbar|dialog)(?! ")/,
      );
      expect(faults).toEqual([]);
    },
  };
}
