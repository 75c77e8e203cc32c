export { ruleFiles } from "./core/alerts.ts";
export { dashboardFiles, dashboards } from "./core/dashboards.ts";
export { buildPage } from "./page/build-page.ts";
