import type { Dashboard, Panel } from "./model.ts";

/** The operator replaces this with the cluster's data source. */
const datasource = "${DS_TEST-CLUSTER}";

export function formatGrafana({ id, title, panels }: Dashboard): string {
  const panelOf = ({ title, description, unit, targets }: Panel, at: number) => ({
    id: at + 1,
    type: "timeseries",
    title,
    description,
    datasource,
    gridPos: { x: (at % 2) * 12, y: Math.floor(at / 2) * 8, w: 12, h: 8 },
    fieldConfig: { defaults: { unit, min: 0 }, overrides: [] },
    targets: targets.map((target, index) => ({ ...target, refId: String.fromCharCode(65 + index) })),
  });
  const view = { schemaVersion: 27, refresh: "30s", time: { from: "now-1h", to: "now" } };
  return `${JSON.stringify({ uid: `skein-${id}`, title, ...view, panels: panels.map(panelOf) }, null, 2)}\n`;
}

/** A dashboard, a row or a panel. */
interface GrafanaNode {
  readonly title?: string;
  readonly description?: string;
  readonly rows?: readonly GrafanaNode[];
  readonly panels?: readonly GrafanaNode[];
  readonly targets?: readonly { readonly expr?: string; readonly legendFormat?: string; readonly hide?: boolean }[];
  readonly fieldConfig?: { readonly defaults?: { readonly unit?: string } };
  readonly yaxes?: readonly { readonly format?: string }[];
}

/** Every panel that has a Prometheus query, whatever its type. */
export function parseGrafana(id: string, json: string): Dashboard {
  const root = JSON.parse(json) as GrafanaNode;
  return { id, title: root.title ?? id, panels: panelsOf(root) };
}

function panelsOf(node: GrafanaNode): Panel[] {
  const targets = (node.targets ?? []).flatMap(({ expr, legendFormat = "", hide }) =>
    expr && !hide ? [{ expr: withoutVariables(expr), legendFormat }] : [],
  );
  const unit = node.fieldConfig?.defaults?.unit ?? node.yaxes?.[0]?.format ?? "short";
  const own = targets.length === 0 ? [] : [{ title: node.title ?? "", description: node.description ?? "", unit, targets }];
  return [...own, ...[...(node.rows ?? []), ...(node.panels ?? [])].flatMap(panelsOf)];
}

/** There are no controls for variables, so a label's variable matches everything, and an interval is one minute. */
const withoutVariables = (expr: string) => expr.replaceAll(/(?<!!)=~?\s*"\$\{?\w+\}?"/g, '=~".*"').replaceAll(/\[\$\{?\w+\}?\]/g, "[1m]");
