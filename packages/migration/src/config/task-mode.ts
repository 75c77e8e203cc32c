/** The units that each task mode runs. */
import type { SubtaskConfig } from "./subtask-config.ts";

export const doesDump = ({ mode }: SubtaskConfig): boolean => mode === "all" || mode === "full" || mode === "dump";
export const doesLoad = ({ mode }: SubtaskConfig): boolean => mode === "all" || mode === "full" || mode === "load" || mode === "load&sync";
export const doesSync = ({ mode }: SubtaskConfig): boolean => mode === "all" || mode === "incremental" || mode === "load&sync";
