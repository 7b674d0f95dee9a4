import { backgroundCause } from "../kernel/cause.ts";
import { type Kernel, WORLD_LANE } from "../kernel/kernel.ts";
import type { Plan } from "../contract/plan.ts";
import { stepOf } from "../world/faults/when.ts";
import type { Moments } from "../world/moments.ts";
import { labelOf, makeChange, type OperatedMachines, type PlanChange } from "./make-change.ts";

/**
 * Makes the changes of a plan one after the other, each at its time or when those before are complete. Only a
 * change that is made `meanwhile` does not wait for them. The operator asks one machine after the other until
 * one reports success. So if a change is still open at the end of a run, the system was unable to make it.
 *
 * With `when`, the operator first waits for a step of the protocol.
 *
 * Some operators ask only once, and give up after a while (`givesUpMs`). What they have begun is the system's business then.
 */
export function startOperator(
  kernel: Kernel,
  plan: Plan,
  moments: Moments,
  machines: OperatedMachines,
): void {
  const changes = plan.changes ?? [];
  const operated = { kernel, order: plan.cluster.machines, machines };
  const healUs = Math.round(plan.phases.healMs * 1000);
  let begun = 0;
  let completed = 0;

  /**
   * Begins the next change, and those that do not wait for its end.
   *
   * @param lateUs how much later than planned, because the change before has waited for a step
   */
  function goOn(lateUs = 0): void {
    const planned = changes[begun++];
    if (planned === undefined) return;
    const atUs = Math.min(Math.round(planned.atMs * 1000) + lateUs, Math.max(healUs, kernel.nowUs));
    const begin = (waitedUs: number): void => {
      makeChange(operated, planned, atUs + waitedUs, () => {
        if (++completed === begun) goOn();
      });
      if (changes[begun]?.meanwhile === true) goOn(lateUs + waitedUs);
    };
    if (planned.when === undefined) begin(0);
    else waitForStep(planned, planned.when, atUs, () => begin(kernel.nowUs - atUs));
  }

  /** Calls `begin` at the step, or when it has not come in time. Later changes may need this one. */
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
        moments.giveUp(planned);
        begin();
      });
      moments.wait(planned, step, () => {
        kernel.cancel(limit);
        at(kernel.nowUs, begin);
        return true;
      });
    });
  }

  goOn();
}
