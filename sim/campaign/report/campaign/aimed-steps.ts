/**
 * Reports which steps of the tested programs, such as database calls, were hit by faults that target a single
 * step.
 */
import type { CampaignRow } from "../../search/ledger.ts";
import { HIT_FEATURE } from "../../../engine/contract/program-steps.ts";
import type { Page } from "../text/page.ts";
import { visible } from "../text/visible.ts";
import { indented, wrap } from "../text/wrap.ts";
import { memoized } from "../../../engine/kernel/collections.ts";

/**
 * For each kind of step of the tested programs, such as a database call, counts the runs in which each effect
 * of an `aimed` fault hit such a step.
 */
function triedIn(rows: readonly CampaignRow[]): Map<string, Map<string, number>> {
  const steps = new Map<string, Map<string, number>>();
  for (const [feature, runs] of rows.flatMap(({ tally }) => tally.behaviour.features)) {
    if (!feature.startsWith(HIT_FEATURE)) continue;
    const [, effect = "", ...parts] = feature.split("/");
    const effects = memoized(steps, parts.join("/"), () => new Map());
    if (effect !== "") effects.set(effect, (effects.get(effect) ?? 0) + runs);
  }
  return steps;
}

export function renderAimedSteps(rows: readonly CampaignRow[], { width, isBrief }: Page): string[] {
  const steps = [...triedIn(rows)];
  if (steps.length === 0) return [];
  const share = `${steps.filter(([, effects]) => effects.size > 0).length} of ${steps.length}`;
  const brief = `Faults hit ${share} different messages and calls that your programs send (--full lists them).`;
  if (isBrief) return wrap(brief, width);
  const title = `Aimed faults hit ${share} kinds of steps (messages or calls that a program sends)`;
  return [
    "",
    ...wrap(`${title} (runs by effect):`, width),
    ...steps.flatMap(([step, effects]) => [
      `  ${visible(step)}`,
      ...indented(
        wrap([...effects].map((each) => each.join(" ")).join(", ") || "never hit", width - 4),
        "    ",
      ),
    ]),
  ];
}
