import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { skeinFolder } from "@skein/base";
import { expect } from "vitest";

/** Compares a generated file of docs/shared-disk with `content`. UPDATE=1 writes it first. */
export function expectPage(name: string, content: string): void {
  const path = join(skeinFolder(), "docs/shared-disk", name);
  if (process.env["UPDATE"] === "1") {
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, content);
  }
  expect(readFileSync(path, "utf8"), name).toBe(content);
}
