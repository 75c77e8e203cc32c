import { sqlScenarios } from "../testing/index.ts";

sqlScenarios(new URL("scenarios", import.meta.url));
