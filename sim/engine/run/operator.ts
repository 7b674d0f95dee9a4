import { backgroundCause } from "../kernel/cause.ts";
import { type Kernel, WORLD_LANE } from "../kernel/kernel.ts";
import type { Plan, PlanChange } from "../contract/plan.ts";
import { stepOf } from "../world/faults/when.ts";
import type { Steps } from "../world/steps.ts";
import { changeOf, nameOf, type UnmadeChange } from "../contract/members.ts";
import type { SystemNode } from "../contract/system-node.ts";

/**
 * Simulates an operator who makes the plan's membership changes in order, each at its time or when the
 * previous ones are complete. A change marked `meanwhile` does not wait for them. The operator sends the
 * request to one machine after another until one reports success, so a change that is incomplete at the end
 * of a run is the system's fault.
 *
 * With `when`, the operator first waits for a protocol step. With `givesUpMs`, the operator sends the request
 * only once, and the system must finish or abandon the change by itself.
 *
 * @param rejection why the system rejects every change. The operator then requests none
 */
export function createOperator(
  kernel: Kernel,
  plan: Plan,
  steps: Steps,
  machines: OperatedMachines,
  rejection?: string,
): Operator {
  const changes = rejection === undefined ? (plan.changes ?? []) : [];
  const problems = new Map<PlanChange, string>();
  const operated = { kernel, order: plan.cluster.machines, machines, problems };
  const healUs = Math.round(plan.phases.healMs * 1000);
  let begun = 0;
  let completed = 0;
  /** How many changes may begin. */
  let released = 0;
  let firstAsked: string | undefined;

  /**
   * Begins the next change, and any following ones that are marked `meanwhile`.
   *
   * @param lateUs the delay relative to the plan, because the previous change waited for a step
   */
  function beginNextChange(lateUs = 0): void {
    const planned = changes[begun];
    if (planned === undefined || begun >= released) return;
    begun++;
    const atUs = Math.min(Math.round(planned.atMs * 1000) + lateUs, Math.max(healUs, kernel.nowUs));
    const begin = (waitedUs: number): void => {
      makeChange(operated, { ...planned, asks: firstAsked ?? planned.asks }, atUs + waitedUs, () => {
        if (++completed === begun) beginNextChange();
      });
      if (changes[begun]?.meanwhile === true) beginNextChange(lateUs + waitedUs);
    };
    if (planned.when === undefined) begin(0);
    else waitForStep(planned, planned.when, atUs, () => begin(kernel.nowUs - atUs));
  }

  /** Calls `begin` when the step occurs, or after a timeout, because later changes may depend on this one. */
  function waitForStep(
    planned: PlanChange,
    when: NonNullable<PlanChange["when"]>,
    atUs: number,
    begin: () => void,
  ): void {
    const step = stepOf(when);
    const cause = backgroundCause(`${labelOf(planned)}/wait`);
    if (step === null) throw new RangeError(`${labelOf(planned)} waits for no step, or for several`);
    const at = (us: number, work: () => void) =>
      kernel.schedule(Math.max(us, kernel.nowUs), cause.hash, WORLD_LANE, cause, work);
    at(atUs, () => {
      const limit = at(Math.min(kernel.nowUs + Math.round(when.withinMs * 1000), healUs), () => {
        stopWatching();
        begin();
      });
      const stopWatching = steps.watch(step, () => {
        stopWatching();
        kernel.cancel(limit);
        at(kernel.nowUs, begin);
      });
    });
  }

  function unmade(): UnmadeChange | undefined {
    const [first] = plan.changes ?? [];
    if (first !== undefined && rejection !== undefined)
      return { name: nameOf(changeOf(first)), reason: rejection, isUnsupported: true };
    const [failed] = problems;
    return failed && { name: nameOf(changeOf(failed[0])), reason: failed[1], isUnsupported: false };
  }

  function start(count = changes.length, asks?: string): void {
    [released, firstAsked] = [Math.min(count, changes.length), asks];
    if (completed === begun) beginNextChange();
  }

  return { start, isDone: () => completed === released, unmade };
}

export interface Operator {
  /**
   * Lets the first `count` changes begin, or else all.
   * @param asks the machine to try first, in place of the planned one
   */
  start(count?: number, asks?: string): void;
  /** Whether every change that may begin was made or given up. */
  isDone(): boolean;
  /** The first change that the system has rejected, unless it was made or given up later. */
  unmade(): UnmadeChange | undefined;
}

/** How long the operator waits for a response before trying another machine. */
const PATIENCE_MS = 3000;
/** How long the operator waits after a failure before trying the next machine. */
const RETRY_MS = 250;

export interface OperatedMachines {
  node(machine: string): Pick<SystemNode, "administer" | "members"> | null;
  enter(machine: string, work: () => void): void;
}

interface Operated {
  readonly kernel: Kernel;
  /** The names of the machines, in the order in which the operator tries them. */
  readonly order: readonly string[];
  readonly machines: OperatedMachines;
  /** The latest problem of each change that the operator is still retrying. */
  readonly problems: Map<PlanChange, string>;
}

/**
 * Makes one membership change. From `fromUs` on, it sends the request to one machine after another, and calls
 * `onEnd` when one reports success or the operator gives up.
 */
function makeChange(
  { kernel, order, machines, problems }: Operated,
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
      if (isDone || isLast) {
        problems.delete(planned);
        return onEnd();
      }
      problems.set(planned, `${machine}: ${problem}`);
      schedule(kernel.nowUs + RETRY_MS * 1000);
    };
    const { cause } = kernel;
    const givesUp = kernel.schedule(kernel.nowUs + PATIENCE_MS * 1000, 0, WORLD_LANE, cause, () =>
      over(false, "no answer"),
    );
    if (kernel.isTracing) kernel.trace("operator.call", machine, change);
    const latestEpoch = Math.max(...up.map((other) => machines.node(other)?.members?.()?.epoch ?? 0));
    function answered(problem: string | null): void {
      // Ignore a reported success if the machine's member list is outdated, because it may wrongly believe
      // that the change was already made.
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

function labelOf(planned: PlanChange): string {
  return `change/${nameOf(changeOf(planned))}@${planned.atMs}`;
}
