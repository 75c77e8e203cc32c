import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { expect, test } from "vitest";
import { type Block, isIdle, type Keys } from "./keys.ts";
import { allowListKeys, databaseKeys, expressionKeys, filterKeys, routeKeys, securityKeys } from "./rule-keys.ts";
import { sourceKeys } from "./source-keys.ts";
import { instanceKeys, metaKeys, taskKeys } from "./task-keys.ts";
import { throttleKeys } from "./throttle-keys.ts";
import { checkerKeys, dumperKeys, loaderKeys, syncerKeys, validatorKeys } from "./unit-keys.ts";

const page = new URL("../../../../docs/migration/keys.md", import.meta.url);

const cell = (text: string) => text.replaceAll("|", "\\|");

function section(title: string, { keys }: Block<Keys>): string[] {
  const rows = Object.values(keys).flatMap((key) => {
    if (isIdle(key)) return [];
    const { default: usual } = key.schema as { readonly default?: unknown };
    const shown =
      usual === undefined || usual === "" || typeof usual === "object" ? "" : `\`${JSON.stringify(usual).replaceAll('"', "")}\``;
    const words = key.words?.filter((word) => word !== "").map((word) => `\`${word}\``);
    const old = key.old === undefined ? "" : ` (formerly \`${key.old}\`)`;
    return [`| \`${key.name}\` | ${shown} | ${cell(key.about)}${words === undefined ? "" : `: ${words.join(", ")}`}${old} |`];
  });
  const former = Object.values(keys).flatMap((key) => (isIdle(key) ? [] : [key.old]));
  const idle = Object.values(keys).flatMap((key) => (isIdle(key) && !former.includes(key.name) ? [`\`${key.name}\``] : []));
  return [
    `## ${title}`,
    "",
    "| Key | Default | Meaning |",
    "|---|---|---|",
    ...rows,
    "",
    ...(idle.length === 0 ? [] : [`Accepted without effect: ${idle.join(", ")}.`, ""]),
  ];
}

test("docs/migration/keys.md matches the tables of keys (UPDATE=1 writes it)", () => {
  const text = [
    "# Keys of task.yaml and source.yaml",
    "",
    "Words and booleans may be written in any case; a key without a value is not set. Other keys are refused. Examples and common",
    "rules are on the page about [configuration](configuration.md). This page is generated from the code.",
    "",
    ...section("task.yaml", taskKeys),
    ...section("`mysql-instances[]`", instanceKeys),
    ...section("`meta` of an instance", metaKeys),
    ...section("`block-allow-list.<name>`", allowListKeys),
    ...section("`routes.<name>`", routeKeys),
    ...section("`filters.<name>`, and `filters[]` of a source", filterKeys),
    ...section("`expression-filter.<name>`", expressionKeys),
    ...section("`mydumpers.<name>`", dumperKeys),
    ...section("`loaders.<name>`", loaderKeys),
    ...section("`syncers.<name>`", syncerKeys),
    ...section("`validators.<name>`", validatorKeys),
    ...section("`throttle`", throttleKeys),
    ...section("`target-database`, and `from` of a source", databaseKeys),
    ...section("`security` of either", securityKeys),
    ...section("source.yaml", sourceKeys),
    ...section("`checker` of a source", checkerKeys),
  ].join("\n");
  if (process.env["UPDATE"] === "1") writeFileSync(page, text);
  expect(existsSync(page) ? readFileSync(page, "utf8") : "").toBe(text);
});
