export { describeEngineContract } from "../engine/testing/engine-contract.ts";
export { openDatabase, type TestDatabase, type TestResult, type TestSession, type TextRow } from "./open-database.ts";
export { sqlScenarios } from "./sql-scenarios.ts";
