import type { Scenario } from "../../engine/plan/scenario/scenario.ts";

export type ArrivalKind = "poisson" | "even" | "scheduled" | "closed-loop";

export function arrivalsOf({ workload }: Scenario): ArrivalKind {
  return workload.think === undefined ? (workload.rate?.arrivals ?? "scheduled") : "closed-loop";
}
