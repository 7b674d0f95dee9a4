import { createPlaces, machinesAt } from "../../world/network/places.ts";
import { durationText, type Range } from "../../world/quantities/quantity-text.ts";
import type { FaultSpec } from "./scenario-faults.ts";
import type { Scenario } from "./scenario.ts";

interface GracefulRestart extends FaultSpec {
  readonly grace: number;
  readonly down: Range;
}

/**
 * Returns a note for each rolling restart that the fault budget drops because of its `grace`. This is not an
 * error: the other faults still happen, and services keep their disks, so the same scenario suits them.
 */
export function graceRemarks({ name, faults, cluster, budget, worlds }: Scenario): string[] {
  // With `worlds: small`, each seed draws its own machines and fault budget, so it is not known in advance
  // which faults are dropped.
  if (worlds === "small" || budget.mayBeExceeded === true) return [];
  const { forgetting, catchUpMs } = budget;
  return faults.flatMap((spec, index) => {
    if (!isForgetfulWithGrace(spec)) return [];
    const { grace, down, lasts, among } = spec;
    const count = machinesAt(createPlaces(cluster.machines, cluster.zones), among).length;
    if (count <= forgetting) return [];
    // The time that the whole restart needs if at most `forgetting` machines may be without their data at
    // once.
    const needMs = (downMs: number): number => (count * (grace + downMs + catchUpMs)) / forgetting;
    const isNever = lasts.max <= needMs(down.min);
    if (!isNever && lasts.min >= needMs(down.max)) return [];
    return [
      `${name}: faults[${index}]: the fault budget leaves this rolling-restart out of ${isNever ? "every seed" : "some seeds"}: ` +
        `each of ${count} machines counts as having lost its data for its grace (${durationText(grace)}), ` +
        `down (up to ${durationText(down.max)}) and catchUp (${durationText(catchUpMs)}), and only ${forgetting} may at a time; ` +
        `shorten grace, or make lasts and the safety phase longer than ${durationText(Math.ceil(needMs(down.max)))}`,
    ];
  });
}

/**
 * Whether a fault is a rolling restart that loses disks and has a grace period. Faults with a `when` trigger
 * are excluded, because they are checked against the fault budget only during the run.
 */
function isForgetfulWithGrace(spec: FaultSpec): spec is GracefulRestart {
  const { kind, count, when, grace, disk } = spec as FaultSpec & { grace?: number; disk?: string };
  return (
    kind === "rolling-restart" &&
    count.max > 0 &&
    when === undefined &&
    grace !== undefined &&
    disk === "lost"
  );
}
