import type { Draw } from "../../kernel/draw.ts";
import type { Scenario } from "../scenario/scenario.ts";

/**
 * Draws which detours a seed switches on, and how often each is taken. Null if the system has none. There are
 * two levels, as with FoundationDB's `BUGGIFY`: if every run took all detours a little, no run would take one
 * of them often.
 */
export function drawDetours(
  { detours: { share, taken } }: Scenario,
  names: readonly string[],
  draw: Draw,
): Record<string, number> | null {
  const chosen = names.filter((name) => draw.at(name).uniform("on") < share);
  if (chosen.length === 0) return null;
  return Object.fromEntries(
    chosen.map((name) => {
      const probability = draw.at(name).between("taken", taken.min, taken.max);
      return [name, Math.round(probability * 1000) / 1000];
    }),
  );
}
