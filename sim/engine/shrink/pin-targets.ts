import type { Outcome } from "../run/outcome.ts";
import type { Fault } from "../world/faults/index.ts";
import type { Attempts } from "./attempts.ts";

/**
 * Names the step that each aimed fault has hit. Otherwise it would choose another whenever an operation is removed. A fault that
 * persists becomes one for each hit.
 */
export async function pinTargets(attempts: Attempts, { record: { hits } }: Outcome): Promise<void> {
  if (hits === undefined) return;
  const faults = attempts.plan.faults.flatMap((fault, index): Fault[] => {
    if (fault.kind !== "aimed") return [fault];
    const { pick: _, persists: __, ...rest } = fault;
    return hits
      .filter((hit) => hit.fault === index)
      .map(({ target, number, startUs }) => ({ ...rest, target, number, startMs: startUs / 1000 }));
  });
  await attempts.attempt({ ...attempts.plan, faults });
}
