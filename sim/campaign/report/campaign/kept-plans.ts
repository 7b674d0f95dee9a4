import type { KeptPlan } from "../../search/document/document.ts";
import { ownCommand } from "../text/command-line.ts";
import type { Page } from "../text/page.ts";
import { visible } from "../text/visible.ts";
import { paragraph } from "../text/wrap.ts";

/** The name under which reports list saved regression and corpus plans that had an unexpected result. */
export const KEPT_PLANS = "kept plans";

/** A title such as "corpus/partition-heal-seed-17.plan.json, of the corpus". */
export function keptPlanTitle({ from, file }: KeptPlan): string {
  return `${file}, of the ${from}`;
}

export function keptPlanCommand({ file, copy }: Pick<KeptPlan, "file" | "copy">): string {
  return ownCommand("replay", copy ?? file);
}

export function renderKeptPlans(plans: readonly KeptPlan[], page: Page): string[] {
  if (plans.length === 0) return [];
  return [
    "",
    page.style.bad("Kept plans with an unexpected result"),
    ...plans.flatMap((plan) => [
      "",
      page.style.bad(visible(keptPlanTitle(plan))),
      ...paragraph(plan.summary, page),
      `  ${page.style.command(keptPlanCommand(plan))}`,
    ]),
  ];
}
