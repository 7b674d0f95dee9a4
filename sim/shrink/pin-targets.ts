import type { Outcome } from "../run/outcome.ts";
import type { Fault } from "../world/faults/index.ts";
import type { Attempts } from "./attempts.ts";

/** Names the step that each aimed fault has hit. Otherwise it would choose another whenever an operation is removed. */
export async function pinTargets(attempts: Attempts, { record: { hits } }: Outcome): Promise<void> {
  if (hits === undefined) return;
  const faults = attempts.plan.faults.flatMap((fault, index): Fault[] => {
    if (fault.kind !== "aimed") return [fault];
    const hit = hits.find((each) => each.fault === index);
    const { pick: _, ...rest } = fault;
    return hit === undefined
      ? []
      : [{ ...rest, target: hit.target, number: hit.number, startMs: hit.startUs / 1000 }];
  });
  await attempts.attempt({ ...attempts.plan, faults });
}
