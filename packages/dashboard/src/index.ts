export { ruleFiles } from "./core/alerts.ts";
export { dashboardFiles, dashboards } from "./core/dashboards.ts";
