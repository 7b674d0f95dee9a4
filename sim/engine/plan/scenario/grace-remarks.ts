import { createPlaces, machinesAt } from "../../world/network/places.ts";
import { durationText, type Range } from "../../world/quantities/quantity-text.ts";
import type { FaultSpec } from "./scenario-faults.ts";
import type { Scenario } from "./scenario.ts";

interface GracefulRestart extends FaultSpec {
  readonly grace: number;
  readonly down: Range;
}

/**
 * A line for each rolling restart that the fault budget leaves out because of its `grace`. This is no mistake in the
 * file: the other faults still happen, and services keep their disks, so the same scenario suits them.
 */
export function graceRemarks({ name, faults, cluster, budget, worlds }: Scenario): string[] {
  // A small world draws its own machines and budget.
  if (worlds === "small") return [];
  const { forgetting, catchUpMs } = budget;
  return faults.flatMap((spec, index) => {
    if (!isForgetfulWithGrace(spec)) return [];
    const { grace, down, lasts, among } = spec;
    const count = machinesAt(createPlaces(cluster.machines, cluster.zones), among).length;
    if (count <= forgetting) return [];
    // A machine must have caught up before `forgetting` more have had their turn.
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

/** A fault that waits for a step has its own length, and may find its own moment within the budget. */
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
