import type { SettledMachine } from "../../contract/invariant.ts";
import { time } from "../../text/time-text.ts";
import { defineInvariant, type Counterexample } from "../counterexample.ts";

/**
 * At rest, no machine still has what only work in progress needs, such as requests that wait for answers. In a run it is little, but
 * a server that runs for months would collect it. Machines are looked at before the final reads, and when the run ends.
 *
 * One violation for each machine and kind of thing.
 */
export const noLeftovers = defineInvariant({
  name: "no-leftovers",
  isAtRest: true,
  looksInside: true,
  dependsOnDelivery: true,
  summary: "Leak check: at rest, no machine holds resources of finished work.",
  check: ({ machines, settled = [], plan, endUs }) => [
    ...leftIn(settled, Math.round(plan.phases.settleMs * 1000)),
    ...leftIn(machines, endUs),
  ],
});

function leftIn(machines: readonly SettledMachine[], atUs: number): Counterexample[] {
  return machines.flatMap(({ machine, leftovers = [] }) =>
    leftovers
      .filter(({ level, max }) => !(level <= max))
      .map(({ name, level, max }) => ({
        summary: `${machine} had ${level} ${name} at ${time(atUs)}, ${max} at most were expected`,
      })),
  );
}
