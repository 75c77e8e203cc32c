/** OpenAPI handlers by operation id. */

import type { ApiHandler } from "./ask-master.ts";
import { clusterHandlers } from "./cluster-handlers.ts";
import { cutoverHandlers } from "./cutover-handlers.ts";
import { dashboardHandlers } from "./dashboard-handlers.ts";
import { sourceHandlers } from "./source-handlers.ts";
import { tableHandlers } from "./table-handlers.ts";
import { taskHandlers } from "./task-handlers.ts";
import { templateHandlers } from "./template-handlers.ts";

export const handlers: Readonly<Record<string, ApiHandler>> = {
  ...clusterHandlers,
  ...cutoverHandlers,
  ...sourceHandlers,
  ...dashboardHandlers,
  ...taskHandlers,
  ...tableHandlers,
  ...templateHandlers,
};
