import type { Evidence, RunRecord } from "../../engine/contract/invariant.ts";

/** Returns the evidence for a check that depends on the round trips that the policy declares. */
export function roundTripEvidence({ roundTrips }: RunRecord): Evidence {
  if (roundTrips !== undefined) return { checked: 1, waived: 0 };
  const blindSpot = "the policy declares no roundTrips. Declare them, or do not request the check";
  return { checked: 0, waived: 0, needsReports: true, blindSpot };
}
