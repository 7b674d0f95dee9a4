import { expect, test } from "vitest";
import type { CampaignDocument } from "../../../sim/campaign/search/document/document.ts";
import { silencedIn } from "../../../sim/campaign/search/document/silenced.ts";
import { comparisonSection } from "../../../sim/campaign/report/campaign/comparison.ts";
import { plainStyle } from "../../../sim/campaign/report/text/style.ts";

type Features = readonly (readonly [feature: string, runs: number])[];

/** By scenario, what happened in its runs, of which there were 100. */
function report(scenarios: Readonly<Record<string, Features>>, policy = "abd"): CampaignDocument {
  const rows = Object.entries(scenarios).map(([scenario, features]) => ({
    scenario,
    policy,
    replication: 3,
    tally: { seedCount: 100, behaviour: { features, transitions: [] } },
  }));
  return { rows } as unknown as CampaignDocument;
}

const featuresOf = (now: CampaignDocument, before: CampaignDocument): string[] =>
  silencedIn(now, before).map(({ feature }) => feature);

test("a formerly frequent coverage feature that no longer occurs is reported as lost", () => {
  const before = report({ calm: [["probe/hedged", 40]], busy: [["probe/hedged", 10]] });
  expect(silencedIn(report({ calm: [], busy: [] }), before)).toEqual([
    { policy: "abd", feature: "probe/hedged", runs: 50 },
  ]);
  expect(featuresOf(report({ calm: [], busy: [["probe/hedged", 1]] }), before)).toEqual([]);
});

test("no lost coverage is reported for a code path that the baseline reached only rarely", () => {
  expect(featuresOf(report({ calm: [] }), report({ calm: [["probe/hedged", 5]] }))).toEqual([]);
});

test("no lost coverage is reported for faults, or for scenarios and policies that only one report has", () => {
  const before = report({ calm: [["probe/hedged", 90]], busy: [["fault/crash", 90]] });
  expect(featuresOf(report({ busy: [], other: [] }), before)).toEqual([]);
  expect(featuresOf(report({ calm: [] }, "paxos"), before)).toEqual([]);
});

test("the baseline comparison lists a feature that no longer occurs as lost coverage", () => {
  const silenced = silencedIn(report({ calm: [] }), report({ calm: [["message/fetch", 90]] }));
  const comparison = { news: [], known: [], vanished: [], dropped: [], silenced, shifts: [] };
  expect(comparisonSection(comparison, { style: plainStyle, width: 120 }).items.flat()).toEqual([
    "",
    "Lost coverage:",
    "  abd: message fetch (90 runs before)",
  ]);
});
