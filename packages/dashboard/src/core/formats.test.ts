import { expect, test } from "vitest";
import { dashboards } from "./dashboards.ts";
import { formatGrafana, parseGrafana } from "./grafana-format.ts";
import { parseIni } from "./ini.ts";

test.each(dashboards)("$title is read back as it was written", (dashboard) => {
  expect(parseGrafana(dashboard.id, formatGrafana(dashboard))).toEqual(dashboard);
});

test("reads rows, old graph panels and variables", () => {
  const targets = [{ expr: 'rate(x{a="$a",b=~"${b}",c="d"}[$__rate_interval])' }, { expr: "y", hide: true }];
  const json = JSON.stringify({ rows: [{ panels: [{ title: "Text" }, { title: "X", yaxes: [{ format: "s" }], targets }] }] });
  expect(parseGrafana("own", json).panels).toMatchObject([
    { title: "X", unit: "s", targets: [{ expr: 'rate(x{a=~".*",b=~".*",c="d"}[1m])' }] },
  ]);
});

test.each([
  ["a b ; comment", "a b"],
  ["", ""],
  ['"""#a;`b"""', "#a;`b"],
  ['""""a""""', '"a"'],
  ["`a#b`", "a#b"],
  ['"a"', "a"],
])("reads the INI value %s", (written, value) => {
  expect([...parseIni(`[a.b]\r\n;off = 1\r\nkey = ${written}\r\nnext = """1"""\r\n`)]).toEqual([
    ["a.b.key", value],
    ["a.b.next", "1"],
  ]);
});
