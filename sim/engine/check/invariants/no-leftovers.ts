import type { Gauge } from "../../contract/accounts.ts";
import type { RunRecord } from "../../contract/invariant.ts";
import { time } from "../../text/time-text.ts";
import { defineInvariant, type Counterexample } from "../counterexample.ts";

/** After so much time, nothing of an operation is under way any more. */
const QUIET_US = 3_000_000;

/** When machines were looked at, after a time in which hardly anything happened. */
interface Look {
  readonly atUs: number;
  /** What ended after that may have left something. */
  readonly quietFromUs: number;
  readonly machines: readonly {
    readonly machine: string;
    readonly leftovers?: readonly Gauge[] | undefined;
  }[];
}

/**
 * Some time after the last operation, no machine still has what only work in progress needs, such as requests that wait for
 * answers. In a run it is little, but a server that runs for months would collect it.
 *
 * Machines are looked at before the last reads begin, and when the run ends. Operations that have ended shortly before may still
 * have messages under way, so each of them may have left one thing. A call may have asked any machine. While one is open, it
 * may use any amount, so that look is left out.
 *
 * One violation for each machine and kind of thing.
 */
export const noLeftovers = defineInvariant({
  name: "no-leftovers",
  looksInside: true,
  dependsOnDelivery: true,
  summary: "Leak check: some time after the last operation, no machine holds resources of finished work.",
  check(record) {
    const { machines, settled = [], plan, endUs } = record;
    const settleUs = Math.round(plan.phases.settleMs * 1000);
    const atEnd = { atUs: endUs, quietFromUs: Math.max(settleUs, endUs - QUIET_US), machines };
    const found = leftIn(record, { atUs: settleUs, quietFromUs: settleUs - QUIET_US, machines: settled });
    return [...found, ...leftIn(record, atEnd)];
  },
});

function leftIn({ history }: RunRecord, { atUs, quietFromUs, machines }: Look): Counterexample[] {
  const recent = history.filter(({ callUs, returnUs }) => callUs < atUs && returnUs > quietFromUs);
  if (recent.some(({ kind, returnUs }) => kind === "call" && returnUs >= atUs)) return [];
  return machines.flatMap(({ machine, leftovers = [] }) => {
    const late = recent.filter(
      (operation) => operation.machine === machine || operation.kind === "call",
    ).length;
    return leftovers
      .filter(({ level, max }) => !(level <= max + late))
      .map(({ name, level, max }) => ({
        summary: `${machine} had ${level} ${name} at ${time(atUs)}, ${max} at most were expected`,
      }));
  });
}
