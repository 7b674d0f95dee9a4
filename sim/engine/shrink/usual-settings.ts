import type { Plan } from "../contract/plan.ts";
import type { Attempts } from "./attempts.ts";
import { minimize } from "./minimize.ts";

export const SETTINGS = ["timing", "thresholds"] as const;

/** Gives the system its usual intervals, thresholds and sizes, as far as the failure does not need others. */
export async function usualSettings(attempts: Attempts): Promise<void> {
  for (const group of SETTINGS) {
    await minimize(Object.entries(attempts.plan[group] ?? {}), (kept) =>
      attempts.attempt(withSettings(attempts.plan, group, kept)),
    );
  }
}

export function withSettings(
  plan: Plan,
  group: (typeof SETTINGS)[number],
  kept: readonly (readonly [string, number])[],
): Plan {
  const { [group]: _, ...others } = plan;
  return kept.length === 0 ? others : { ...others, [group]: Object.fromEntries(kept) };
}
