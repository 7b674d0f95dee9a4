import type { Draw } from "../../kernel/draw.ts";
import { wholeMicros } from "../../world/quantities/quantity-text.ts";
import type { Scenario } from "../scenario/scenario.ts";

/**
 * Yields the due times of one client's operations under `workload.rate`. Each client has an equal share of the rate. Independent
 * Poisson processes add up to a Poisson process, so each machine and the whole cluster see one too.
 *
 * @param place the index of the client
 */
export function* arrivalsMs({ workload, phases }: Scenario, place: number, draw: Draw): Generator<number> {
  const { rate, clients, operations, beginsMs = 0, warmUpMs = 0 } = workload;
  if (rate === undefined) return;
  const untilMs = phases.safetyMs + phases.settleMs / 2;
  // Counted in mean intervals, so that the rate only enters in the conversion to time.
  let intervals = 0;
  for (let index = 0; index < operations; index++) {
    if (rate.arrivals === "even") intervals = index * clients + place;
    else intervals -= clients * Math.log(1 - draw.at(index + 1).uniform("arrival"));
    const atMs = wholeMicros(beginsMs - warmUpMs + (1000 * intervals) / rate.perSecond);
    if (atMs >= untilMs) return;
    yield atMs;
  }
}
