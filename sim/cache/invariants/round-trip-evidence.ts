import type { Evidence, RunRecord } from "../../engine/contract/invariant.ts";

/**
 * Reports whether a check of round trips could run, which requires the policy to declare its `roundTrips`.
 */
export function roundTripEvidence({ roundTrips }: RunRecord): Evidence {
  if (roundTrips !== undefined) return { checked: 1, waived: 0 };
  const blindSpot = "the policy declares no roundTrips. Declare them, or do not request the check";
  return { checked: 0, waived: 0, needsReports: true, blindSpot };
}
