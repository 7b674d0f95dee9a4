/** How the operator makes one change of members. */
import { changeOf, nameOf } from "../contract/members.ts";
import type { Plan } from "../contract/plan.ts";
import type { SystemNode } from "../contract/system.ts";
import { backgroundCause } from "../kernel/cause.ts";
import { type Kernel, WORLD_LANE } from "../kernel/kernel.ts";

export type PlanChange = NonNullable<Plan["changes"]>[number];

/** How long the operator waits for an answer before it asks another machine. */
const PATIENCE_MS = 3000;
/** How long the operator waits after a failure before it asks the next machine. */
const RETRY_MS = 250;

/** What the operator needs from the machines. */
export interface OperatedMachines {
  /** The node of a machine, or null while the machine is down. */
  node(machine: string): Pick<SystemNode, "administer" | "members"> | null;
  enter(machine: string, work: () => void): void;
}

interface Operated {
  readonly kernel: Kernel;
  /** The names of the machines. */
  readonly order: readonly string[];
  readonly machines: OperatedMachines;
}

/** Asks one machine after the other from `fromUs` on, and calls `onEnd` when one reports success or the operator gives up. */
export function makeChange(
  { kernel, order, machines }: Operated,
  planned: PlanChange,
  fromUs: number,
  onEnd: () => void,
): void {
  const change = changeOf(planned);
  const { asks, givesUpMs } = planned;
  const inTurn =
    asks === undefined ? order : [...order.slice(order.indexOf(asks)), ...order].slice(0, order.length);
  const label = labelOf(planned);
  let attempt = 0;

  function schedule(atUs: number): void {
    const cause = backgroundCause(`${label}/${++attempt}`);
    kernel.schedule(Math.max(atUs, kernel.nowUs), cause.hash, WORLD_LANE, cause, ask);
  }

  function ask(): void {
    const up = inTurn.filter((machine) => machines.node(machine) !== null);
    const machine = up[(attempt - 1) % Math.max(1, up.length)];
    const node = machine === undefined ? null : machines.node(machine);
    if (machine === undefined || node?.administer === undefined) {
      schedule(kernel.nowUs + RETRY_MS * 1000);
      return;
    }
    const isLast = givesUpMs !== undefined && node.members !== undefined;
    let isOver = false;
    const over = (isDone: boolean, problem: string | null): void => {
      if (isOver) return;
      isOver = true;
      kernel.cancel(givesUp);
      if (kernel.isTracing) kernel.trace("operator.return", machine, { ...change, isDone, problem });
      if (!isDone && !isLast) schedule(kernel.nowUs + RETRY_MS * 1000);
      else onEnd();
    };
    const { cause } = kernel;
    const givesUp = kernel.schedule(kernel.nowUs + PATIENCE_MS * 1000, 0, WORLD_LANE, cause, () =>
      over(false, "no answer"),
    );
    if (kernel.isTracing) kernel.trace("operator.call", machine, change);
    const latestEpoch = Math.max(...up.map((other) => machines.node(other)?.members?.()?.epoch ?? 0));
    function answered(problem: string | null): void {
      // A machine that has missed the last change may find nothing to do.
      const isBehind = problem === null && (node?.members?.()?.epoch ?? latestEpoch) < latestEpoch;
      over(problem === null && !isBehind, isBehind ? "it has missed a change" : problem);
    }
    machines.enter(machine, () => {
      node
        .administer?.(isLast ? { ...change, withinMs: givesUpMs } : change)
        .then(answered, (error: unknown) => over(false, `threw: ${String(error)}`));
    });
  }

  schedule(fromUs);
}

export function labelOf(planned: PlanChange): string {
  return `change/${nameOf(changeOf(planned))}@${planned.atMs}`;
}
