import { sqlScenarios } from "../testing/sql-scenarios.ts";

sqlScenarios(new URL("scenarios", import.meta.url));
