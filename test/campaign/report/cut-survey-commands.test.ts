import { expect, test } from "vitest";
import { findingCommand } from "../../../sim/campaign/report/campaign/cases.ts";
import { listedWarnings } from "../../../sim/campaign/report/campaign/check-warnings.ts";
import { type CampaignDocument, documentFindings } from "../../../sim/campaign/search/document/document.ts";
import { groupFindings } from "../../../sim/campaign/search/finding-groups.ts";
import { emptyTally } from "../../../sim/campaign/search/tally.ts";
import { UNSURVEYED } from "../../../sim/campaign/trials/trials.ts";

function findingsAfterSkipping(why: string, reportsFolder?: string) {
  const errors = [{ name: "TypeError", shape: ["x"], seedCount: 1, seed: 3, example: "x is undefined" }];
  const races = { pairs: 4, skipped: [{ request: "POST /orders", why }] };
  const tally = { ...emptyTally, seedCount: 4, errors, races };
  const rows = [{ scenario: "races", policy: "./shop.sim.ts", tally, mustHold: [] }];
  return documentFindings({
    rows,
    reportsFolder,
    campaign: { shard: null, isStrict: false },
  } as unknown as CampaignDocument);
}

test("a finding's replay command uses its saved plan instead of its seed if some routes were never probed", () => {
  const findings = findingsAfterSkipping(UNSURVEYED);
  expect(findings.map((finding) => findingCommand(finding, "races"))).toEqual(
    groupFindings(findings).map(({ id }) => `npx cache-sim replay reports/findings/${id}.plan.json`),
  );
  expect(findings).toHaveLength(1);
  expect(
    findingsAfterSkipping(UNSURVEYED, "reports/shop/run").map((each) => findingCommand(each, "races")),
  ).toEqual([expect.stringContaining(" replay reports/shop/run/findings/")]);
});

test("a finding's replay command uses --seed if a route was skipped for always failing, not for lack of time", () => {
  const findings = findingsAfterSkipping("it never succeeded");
  expect(findings.map((finding) => findingCommand(finding, "races"))).toEqual([
    expect.stringMatching(/^npx cache-sim replay races .*--seed 3$/),
  ]);
});

test.each([
  [UNSURVEYED, "npx cache-sim run races --system ./shop.sim.ts"],
  ["it never succeeded", "npx cache-sim replay races --system ./shop.sim.ts --seed 3"],
])("a warning of a search that skipped a route (%s) suggests `%s`", (why, command) => {
  const warnings = [{ name: "race-warning", shape: ["x"], seedCount: 1, seed: 3, example: "a possible bug" }];
  const tally = { ...emptyTally, warnings, races: { pairs: 4, skipped: [{ request: "POST /orders", why }] } };
  const rows = [
    { scenario: "races", file: "races", policy: "./shop.sim.ts", system: "./shop.sim.ts", tally },
  ];
  expect(listedWarnings({ rows } as unknown as CampaignDocument).map(({ replay }) => replay)).toEqual([
    command,
  ]);
});
