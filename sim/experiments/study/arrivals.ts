import type { Scenario } from "../../engine/plan/scenario/scenario.ts";

/** How the clients of a condition send their operations. */
export type ArrivalKind = "poisson" | "even" | "scheduled" | "closed-loop";

export function arrivalsOf({ workload }: Scenario): ArrivalKind {
  return workload.think === undefined ? (workload.rate?.arrivals ?? "scheduled") : "closed-loop";
}
