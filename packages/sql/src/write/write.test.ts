import { sqlScenarios } from "../testing/sql-scenarios.ts";

// What cannot be compared with every version of MySQL, and the wording of errors. The comparisons are in tests/sql/writes.
sqlScenarios(new URL("testdata/", import.meta.url));
