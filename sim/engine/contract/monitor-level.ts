/**
 * How much a run checks. Users get `basic`. The other levels add the checks of a system's internals, for its
 * maintainers.
 */
export const MONITOR_LEVELS = ["basic", "sampled", "all"] as const;

export type MonitorLevel = (typeof MONITOR_LEVELS)[number];

export function includesInternalChecks(level: MonitorLevel = "basic"): boolean {
  return level !== "basic";
}
