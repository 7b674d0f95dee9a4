import { groupBy, sumOf } from "../../../engine/kernel/collections.ts";
import type { CampaignRow } from "../../search/ledger.ts";
import { count, counted } from "../text/units.ts";

/** A phrase that follows a fault's name, and says why the fault was left out of a plan. */
export function dropReasonText(reason: string): string {
  if (reason === "already-down") return "on a machine that was already down";
  const effect =
    reason === "budget.clockSkew"
      ? "put the clocks too far apart"
      : "erased the data of too many machines at once";
  return `that would have ${effect}. To allow them, set "budget: { enforced: false }" in the scenario`;
}

/** One sentence for each reason why the campaign's plans left out faults that their scenarios requested. */
export function droppedFaultTexts(rows: readonly CampaignRow[]): string[] {
  const runCount = sumOf(rows, ({ tally }) => tally.seedCount);
  const all = rows.flatMap(({ scenario, tally }) =>
    (tally.droppedFaults ?? []).map((each) => ({ ...each, scenario })),
  );
  return [...groupBy(all, ({ name }) => name)].map(([reason, own]) => {
    const { scenario, seed } = own.reduce((most, each) => (each.seedCount > most.seedCount ? each : most));
    const share = `${count(sumOf(own, ({ seedCount }) => seedCount))} of ${counted(runCount, "run")}`;
    return `In ${share} (such as seed ${seed} of ${scenario}), the simulator skipped faults ${dropReasonText(reason)}.`;
  });
}
