import type { Plan } from "../contract/plan.ts";
import type { SubjectGuarantees } from "../contract/system.ts";

/** What ends promises that depend on delivery, if the network loses more messages than the subject tolerates. */
export const LOSSY_NETWORK = "lossy-network";

/** The share of messages that the worst link loses or damages without any fault. */
export function steadyLoss({ network }: Pick<Plan, "network">): number {
  const { crossZone, links = [] } = network;
  const worst = (field: "loss" | "corrupt"): number =>
    Math.max(...[network, crossZone, ...links].map((settings) => settings?.[field] ?? 0));
  const [loss, corrupt] = [worst("loss"), worst("corrupt")];
  return loss + corrupt - loss * corrupt;
}

/** Whether the network loses more messages than the subject tolerates. */
export function isBeyondLossBudget(
  plan: Pick<Plan, "network">,
  guarantees: SubjectGuarantees | undefined,
): boolean {
  const { lossMax = 1 } = guarantees?.faultBudget ?? {};
  return steadyLoss(plan) > lossMax;
}
