import type { EdgeCheck } from "../edge-check.ts";

/** The checks of loaders, tags and namespaces. */
export const LOAD_CHECKS: readonly EdgeCheck[] = [];
