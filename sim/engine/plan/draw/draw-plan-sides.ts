import type { Plan } from "../../contract/plan.ts";
import type { System } from "../../contract/system.ts";
import { createDraw } from "../../kernel/draw.ts";
import type { Fault } from "../../world/faults/index.ts";

/** In the other partitions, clients lose their connections to one side, which tests their timeouts. */
const BOTH_SIDES_SHARE = 0.75;
const RING_MIN = 4;

/**
 * The clients of programs share a machine. If that were always on one side of a partition, nobody would read from a deposed leader
 * while others write to the new one. So most partitions between the machines that clients ask leave it out, and each client stays
 * with its own machine.
 */
export function withClientsOnBothSides(plan: Plan, { machines }: Pick<System, "machines">): Plan {
  if (machines === undefined) return plan;
  const asked = new Set(plan.clients.map(({ machine }) => machine));
  if (asked.size < 2) return plan;
  const draw = createDraw(plan.seed).at("sides");
  const without = (side: readonly string[]): string[] => side.filter((name) => name !== machines.clients);
  const isAsked = (side: readonly string[]): boolean => side.some((name) => asked.has(name));

  function spare(fault: Fault): Fault {
    if (fault.kind === "rolling-partition")
      return { ...fault, machines: without(fault.machines), bridge: machines?.clients };
    if (fault.kind !== "partition") return fault;
    const [left, right] = [without(fault.left), without(fault.right)];
    const isSplit =
      fault.shape === "majority-ring" ? left.length >= RING_MIN : isAsked(left) && isAsked(right);
    return isSplit ? { ...fault, left, right } : fault;
  }

  return {
    ...plan,
    faults: plan.faults.map((fault) =>
      draw.uniform(`${fault.startMs}`) < BOTH_SIDES_SHARE ? spare(fault) : fault,
    ),
  };
}
