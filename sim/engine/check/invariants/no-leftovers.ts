import type { History } from "../../contract/history.ts";
import type { RunRecord, SettledMachine } from "../../contract/invariant.ts";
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
  holdsAfterDataLoss: true,
  isAtRest: true,
  looksInside: true,
  dependsOnDelivery: true,
  summary: "Leak check: at rest, no machine holds resources of finished work.",
  check: (run) => [
    ...leftIn(run.settled ?? [], Math.round(run.plan.phases.settleMs * 1000), []),
    ...leftIn(run.machines, run.endUs, run.progress === undefined ? recentIn(run) : []),
  ],
});

const RECENT_US = 3_000_000;

/** A plan with fixed times does not wait until the system is at rest. So each of its last operations may have left one thing. */
function recentIn({ history, endUs }: RunRecord): History {
  return history.filter(({ returnUs }) => returnUs > endUs - RECENT_US);
}

function leftIn(machines: readonly SettledMachine[], atUs: number, recent: History): Counterexample[] {
  return machines.flatMap(({ machine, leftovers = [] }) => {
    const late = recent.filter((each) => each.machine === machine || each.kind === "call").length;
    return leftovers
      .filter(({ level, max }) => !(level <= max + late))
      .map(({ name, level, max }) => ({
        summary: `${machine} had ${level} ${name} at ${time(atUs)}, ${max} at most were expected`,
      }));
  });
}
