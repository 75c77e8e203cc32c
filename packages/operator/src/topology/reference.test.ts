import { readFileSync, writeFileSync } from "node:fs";
import { expect, test } from "vitest";
import type { Fields } from "./field.ts";
import { commonFields, fileFields, globalFields, monitoredFields, sections } from "./fields.ts";
import { deployableRoles } from "./template.ts";

const page = new URL("../../../../docs/operator/topology-keys.md", import.meta.url);

function table(title: string, fields: Fields, isListed = (_key: string) => true): string {
  const rows = Object.entries(fields)
    .filter(([key]) => isListed(key))
    .map(([key, { about, shape, isEditable, isRequired, default: value = "" }]) => {
      const item = shape.kind === "list" ? shape.item : shape;
      const parts = item.kind === "record" ? `: \`${Object.keys(item.fields).join("`, `")}\`` : "";
      return `| \`${key}\` | ${isRequired ? "required" : value} | ${isEditable ? "yes" : ""} | ${about}${parts} |\n`;
    });
  return `## ${title}\n\n| Key | Default | Editable | Meaning |\n|---|---|---|---|\n${rows.join("")}`;
}

test("the reference page matches the table of fields (UPDATE=1 writes it)", () => {
  const roles = [...deployableRoles("dm"), ...deployableRoles("cluster")].filter((role, index, all) => all.lastIndexOf(role) === index);
  const text = [
    "# Topology keys\n",
    "The keys of a [topology file](topology.md). `edit-config` can change the editable ones. This page is generated from the code.\n",
    table("global", globalFields),
    table("monitored", monitoredFields),
    ...(["dm", "cluster"] as const).map((kind) =>
      table(`Components of tiup ${kind}`, fileFields(kind), (key) => /^(server|component)_/.test(key)),
    ),
    table("Every instance", commonFields),
    ...roles.map((role) => table(sections[role].key, sections[role].fields, (key) => !(key in commonFields))),
  ].join("\n");
  if (process.env["UPDATE"] === "1") writeFileSync(page, text);
  expect(readFileSync(page, "utf8")).toBe(text);
});
