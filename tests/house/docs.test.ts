import { existsSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { describe, expect, test } from "vitest";
import { readSources, root } from "./files.ts";
import { codeOnly } from "./source-text.ts";

const pages = readSources(/\.md$/);

/** The anchor that a heading gets. */
const anchor = (heading: string) =>
  heading
    .trim()
    .toLowerCase()
    .replaceAll(/[^\p{L}\p{N}\s_-]/gu, "")
    .replaceAll(/\s/g, "-");

test("no page has a broken link", () => {
  const broken: string[] = [];
  for (const [path, text] of pages) {
    const prose = text.replaceAll(/```[\s\S]*?```/g, "").replaceAll(/`[^`\n]*`/g, "");
    for (const [, target = ""] of prose.matchAll(/(?<!\\)\]\(([^)\s]+)\)/g)) {
      if (/^[a-z]+:/.test(target)) continue;
      const [file = "", fragment] = target.split("#");
      const full = file === "" ? join(root, path) : join(root, dirname(path), file);
      if (!existsSync(full)) broken.push(`${path}: ${target}`);
      else if (fragment !== undefined && full.endsWith(".md")) {
        const anchors = [...readFileSync(full, "utf8").matchAll(/^#+ (.*)$/gm)].map(([, heading = ""]) => anchor(heading));
        if (!anchors.includes(fragment)) broken.push(`${path}: ${target}`);
      }
    }
  }
  expect(broken).toEqual([]);
});

test("shipped pages link only to files that are shipped too", () => {
  const isShipped = (path: string) => /^(docs\/|(README\.md|CHANGELOG\.md|CONTRIBUTING\.md|LICENSE|bench\/README\.md)$)/.test(path);
  const outside = [...pages]
    .filter(([path]) => isShipped(path))
    .flatMap(([path, text]) =>
      [...text.matchAll(/(?<!\\)\]\(([\w./-]+)[#)]/g)]
        .filter(([, target = ""]) => !isShipped(join(dirname(path), target)))
        .map(([, target]) => `${path}: ${target}`),
    );
  expect(outside).toEqual([]);
});

test("the README leads to every page", () => {
  const seen = new Set(["README.md"]);
  for (const path of seen)
    for (const [, target = ""] of (pages.get(path) ?? "").matchAll(/\]\(([^)\s#]+\.md)/g)) seen.add(join(dirname(path), target));
  expect([...pages.keys()].filter((path) => path.startsWith("docs/") && !seen.has(path))).toEqual([]);
});

test("error codes defined outside the error tables are documented too", () => {
  const page = pages.get("docs/errors.md") ?? "";
  const documented = new Set([...page.matchAll(/\b(\d{5})\b/g)].map(([, code]) => code));
  const undocumented: string[] = [];
  for (const [path, text] of readSources(/^packages\/.*\/src\/.*(?<!\.test|errors)\.ts$/))
    for (const [, code = ""] of text.matchAll(/\bcode:\s*(\d{5})\b/g)) if (!documented.has(code)) undocumented.push(`${path}: ${code}`);
  expect(undocumented).toEqual([]);
});

describe("sources are portable and complete", () => {
  const sources = readSources(/\.(ts|md|ya?ml|json|toml|txt|html|css)$|^skein$|^bin\/|^\.ci\//);

  test("no file names a path, a host or a person's folder of the machine it was written on", () => {
    // /home/data is where DM's manual keeps a node's configuration.
    const paths = new RegExp(
      ["/wo", "rk/(main|shared|inputs)|/var/tm", "p/sid|/ro", "ot/(?!password)|(?<![.\\w])/home/(?!data\\b)\\w"].join(""),
    );
    const found: string[] = [];
    for (const [path, text] of sources) {
      if (path === "package-lock.json") {
        if (/"resolved": "https?:/.test(text)) found.push(`${path}: names a registry`);
        continue;
      }
      text.split("\n").forEach((line, index) => {
        if (paths.test(line)) found.push(`${path}:${index + 1}: ${line.trim()}`);
      });
    }
    expect(found).toEqual([]);
  });

  test("nothing is left to do later, and no test is skipped or focused", () => {
    const found: string[] = [];
    for (const [path, text] of sources) {
      if (!path.endsWith(".ts")) continue;
      if (new RegExp(`\\b(${["TO", "DO|FIX", "ME|XX", "X"].join("")})\\b`).test(text)) found.push(`${path}: a note of work to do`);
      if (/\b(test|it|describe|suite)(\.\w+)*\.(skip|only|todo|skipIf|fails)\b/.test(codeOnly(text)))
        found.push(`${path}: a test is skipped or focused`);
    }
    expect(found).toEqual([]);
  });
});
