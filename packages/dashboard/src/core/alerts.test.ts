import { readFileSync, writeFileSync } from "node:fs";
import { expect, test } from "vitest";
import { parse } from "yaml";
import { ruleFiles } from "./alerts.ts";

const page = new URL("../../../../docs/operator/reference/alerts.md", import.meta.url);

interface Rule {
  readonly alert: string;
  readonly expr: string;
  readonly for: string;
  readonly labels: { readonly level: string };
  readonly annotations: { readonly summary: string };
}

test("the reference page matches the rules (UPDATE=1 writes it)", () => {
  const rows = [...ruleFiles().values()]
    .flatMap((file) => (parse(file) as { groups: { rules: Rule[] }[] }).groups.flatMap(({ rules }) => rules))
    .map((rule) => {
      const summary = rule.annotations.summary.replaceAll(/\{\{ \$labels\.(\w+) \}\}/g, "\\<$1>");
      return `| \`${rule.alert}\` | ${rule.labels.level} | ${summary} | \`${rule.expr.replaceAll("|", "\\|")}\` | ${rule.for} |\n`;
    });
  const head = "# Alerts\n\nThe rules that `tiup` deploys for [monitoring](../monitoring.md). This page is generated from the code.\n\n";
  const text = `${head}| Alert | Level | Summary | Condition | For |\n|---|---|---|---|---|\n${rows.join("")}`;
  if (process.env["UPDATE"] === "1") writeFileSync(page, text);
  expect(readFileSync(page, "utf8")).toBe(text);
});
