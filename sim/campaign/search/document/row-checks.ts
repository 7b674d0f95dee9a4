/**
 * Determines which checks actually ran for a row. `mustHold` only says which violations would have been
 * failures.
 */
import { isInvariantFile } from "../../../engine/contract/invariant-file.ts";
import { MONITOR_LEVELS, type MonitorLevel } from "../../../engine/contract/monitor-level.ts";
import { trialCountsOf } from "../../trials/trial-tally.ts";
import type { DocumentRow } from "./document.ts";

/**
 * Whether the invariant had a chance to fail. Assumed for trials and older reports, which do not count their
 * checks.
 */
export function wasChecked({ tally, invariants }: DocumentRow, invariant: string): boolean {
  if (invariants !== undefined) return invariants.includes(invariant) || isInvariantFile(invariant);
  if (tally.evidence === undefined || trialCountsOf(tally) !== undefined) return true;
  return tally.evidence.guarantees.some(({ name, checked }) => name === invariant && checked > 0);
}

/** A row's monitor level. Older releases did not record it, and their default was `sampled`. */
export function monitorLevelOf({ monitorLevel, monitors }: DocumentRow): MonitorLevel {
  return monitorLevel ?? monitors ?? "sampled";
}

export function hasFewerMonitors(row: DocumentRow, other: DocumentRow): boolean {
  return MONITOR_LEVELS.indexOf(monitorLevelOf(row)) < MONITOR_LEVELS.indexOf(monitorLevelOf(other));
}
