/**
 * The operations that a scenario or a recorded trace may name. Add new ones at the end, because the choices
 * of a seed and packed traces depend on the indices.
 */
export const WORKLOAD_KINDS = ["get", "set", "delete", "compareAndSet", "touch", "getOrLoad"] as const;

export type WorkloadKind = (typeof WORKLOAD_KINDS)[number];
