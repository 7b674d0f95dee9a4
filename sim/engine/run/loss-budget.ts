import type { Plan } from "../contract/plan.ts";
import type { SubjectGuarantees } from "../contract/system.ts";

/**
 * The value of a violation's `endedBy` field if the guarantee was waived because the network loses more
 * messages than the policy tolerates.
 */
export const LOSSY_NETWORK = "lossy-network";

/** The fraction of messages that the worst link loses or corrupts even when no fault is active. */
export function steadyLoss({ network }: Pick<Plan, "network">): number {
  const { crossZone, links = [] } = network;
  const worst = (field: "loss" | "corrupt"): number =>
    Math.max(...[network, crossZone, ...links].map((settings) => settings?.[field] ?? 0));
  const [loss, corrupt] = [worst("loss"), worst("corrupt")];
  return loss + corrupt - loss * corrupt;
}

export function isBeyondLossBudget(
  plan: Pick<Plan, "network">,
  guarantees: SubjectGuarantees | undefined,
): boolean {
  const { lossMax = 1 } = guarantees?.faultBudget ?? {};
  return steadyLoss(plan) > lossMax;
}
