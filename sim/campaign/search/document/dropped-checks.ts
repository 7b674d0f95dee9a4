/**
 * Finds checks that an earlier report had and this one lacks. Removing a check hides its failures without
 * fixing them.
 */
import { groupBy } from "../../../engine/kernel/collections.ts";
import type { CampaignDocument, DocumentRow } from "./document.ts";
import { jobName, pairRows } from "./paired-rows.ts";
import { hasFewerMonitors, monitorLevelOf } from "./row-checks.ts";

export interface DroppedCheck {
  readonly policy: string;
  /**
   * What was dropped. A `guarantee` is an invariant or a performance bound. A `request` used to succeed, and
   * no longer does.
   */
  readonly kind: "guarantee" | "scenario" | "request";
  readonly name: string;
}

export const guaranteesOf = ({ mustHold, tally }: DocumentRow): string[] => [
  ...mustHold,
  ...tally.gates.map(({ bound }) => bound),
];

export function droppedChecks(document: CampaignDocument, baseline: CampaignDocument): DroppedCheck[] {
  const planned = new Set([...document.rows, ...(document.campaign.jobs ?? [])].map(jobName));
  const dropped = baseline.rows
    .filter((row) => !planned.has(jobName(row)))
    .map(({ policy, scenario }): DroppedCheck => ({ policy, kind: "scenario", name: scenario }));
  for (const [policy, pairs] of pairRows(document, baseline)) {
    const worked = new Set(pairs.flatMap(([now]) => now.tally.tested?.worked ?? []));
    for (const [now, before] of pairs.filter(([{ tally }]) => tally.seedCount > 0)) {
      const kept = new Set(guaranteesOf(now));
      for (const name of guaranteesOf(before))
        if (!kept.has(name)) dropped.push({ policy, kind: "guarantee", name });
      if (hasFewerMonitors(now, before))
        dropped.push({
          policy,
          kind: "guarantee",
          name: `the checks of --monitors ${monitorLevelOf(before)}`,
        });
      for (const name of before.tally.tested?.worked ?? [])
        if (!worked.has(name)) dropped.push({ policy, kind: "request", name });
    }
  }
  return [...groupBy(dropped, (each) => JSON.stringify(each)).values()].map(([first]) => first);
}
