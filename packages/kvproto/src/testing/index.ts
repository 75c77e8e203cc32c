export { type PdBench, pdContract } from "./contract.ts";
export { type MemoryPd, type MemoryPdOptions, startMemoryPd } from "./memory-pd.ts";
