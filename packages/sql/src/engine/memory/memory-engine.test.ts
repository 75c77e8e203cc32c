import { nodeWorld } from "@skein/base";
import { describeEngineContract } from "../testing/engine-contract.ts";
import { createMemoryDatabase } from "./memory-engine.ts";

const database = createMemoryDatabase(nodeWorld());
const engines = [database.connect(), database.connect()] as const;

describeEngineContract(() => engines);
