import type { Range } from "../quantities/quantity-text.ts";
import type { World } from "../world.ts";
import type { ClockFault, FieldProblem, FaultContext, Setting } from "./fault-kind.ts";
import type { MachineFault } from "./machine-fault.ts";

/** The parts that all faults of clocks share, given what each does to a clock. */
export function clockEffect<Fault extends MachineFault>(clockFault: (fault: Fault) => ClockFault) {
  return {
    machinesMin: 1,
    impairsNetwork: false,
    isTimed: true,
    clockFault,
    start(world: World, fault: Fault) {
      const error = clockFault(fault);
      world.machine(error.machine).hardware.impose(fault, error);
    },
    stop(world: World, fault: Fault) {
      const { machine, staysWrong } = clockFault(fault);
      if (!staysWrong) world.machine(machine).hardware.lift(fault);
    },
  };
}

/** Clocks may only be wrong in a scenario that sets a limit. */
export function checkSkewBudget(kind: string, { clockSkewMs }: Setting): readonly FieldProblem[] {
  if (clockSkewMs > 0) return [];
  const message =
    `${kind} makes a clock wrong, but budget.clockSkew is 0: say there how far clocks may be apart, ` +
    "or leave the fault out";
  return [{ field: "kind", message }];
}

/** Two opposite directions, and a word for either of them. */
export type Direction = readonly [plus: string, minus: string, either: string];

/** The amount, with the sign of the requested direction. */
export function drawSigned(
  amount: number,
  direction: string,
  [plus, minus]: Direction,
  { draw }: FaultContext,
): number {
  const isMinus = direction === minus || (direction !== plus && draw.uniform("direction") >= 0.5);
  return isMinus && amount > 0 ? -amount : amount;
}

/** The part of a range that does not exceed the maximum, or the maximum alone if there is none. */
export function upTo(most: number, { min, max }: Range): Range {
  return { min: Math.min(min, most), max: Math.min(max, most) };
}
