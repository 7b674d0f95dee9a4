import type { Plan } from "../../contract/plan.ts";
import type { DataLoss, System } from "../../contract/system.ts";
import { type Fault, kindOfFault } from "../../world/faults/index.ts";

/** Returns the way in which a fault of a scenario or a plan destroys synced data, or null if it does not. */
export function dataLossOf(fault: {
  readonly kind: string;
  readonly disk?: string;
  readonly keepsDisk?: boolean | undefined;
}): DataLoss | null {
  if (fault.kind === "bit-rot") return "bit-rot";
  const canLoseDisk = "disk" in kindOfFault(fault).specShape;
  return canLoseDisk && fault.disk !== "kept" && fault.keepsDisk !== true ? "disk-loss" : null;
}

/**
 * Replaces each data-loss fault that the system is not meant to survive with a crash that keeps the disk.
 *
 * This runs after faults have been limited to the fault budget, so the crashes stay as far apart as the
 * scenario requires. A system that replicates in memory needs that spacing, whatever happens to its disks.
 */
export function withSurvivableFaults(plan: Plan, { survives }: Pick<System, "survives">): Plan {
  if (survives === undefined) return plan;
  const faults = plan.faults.map((fault): Fault => {
    const loss = dataLossOf(fault);
    if (loss === null) return fault;
    const machines = kindOfFault(fault).machines(fault);
    if (machines.every((machine) => survives(loss, machine))) return fault;
    if (fault.kind !== "bit-rot") return { ...fault, keepsDisk: true } as Fault;
    const { file: _file, ...crash } = fault;
    return { ...crash, kind: "crash", keepsDisk: true };
  });
  return { ...plan, faults };
}
