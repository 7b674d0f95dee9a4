import { expect, test } from "vitest";
import { leftHtml, verdictHtml } from "../../../sim/campaign/report/campaign/index-tables.ts";
import { blindSpots } from "../../../sim/campaign/report/campaign/left-untested.ts";
import { campaignVerdict } from "../../../sim/campaign/report/campaign/verdict.ts";
import type { CampaignRow } from "../../../sim/campaign/search/ledger.ts";
import { pairCounts } from "../../../sim/services/search/pair-counts.ts";

const EMPTY = { readyMs: 0, setup: [], ignoredTables: [], operations: [], pairs: [], notes: [] };

test.each([
  [[], ""],
  [["large objects on db"], "changes to large objects on db"],
  [["a", "b", "c", "d", "e", "f"], "changes to a, b, c, d and 2 more"],
])("a passing verdict says once that it could not observe changes to %j", (uncaptured, text) => {
  const rows = (["races", "partial-failures"] as const).map(
    (scenario) => ({ tally: pairCounts({ ...EMPTY, scenario, uncaptured }, null, {}) }) as CampaignRow,
  );
  expect(blindSpots(rows).join()).toBe(text);
});

test("a passing verdict says which routes were never driven to their limit, such as a quota", () => {
  const tally = pairCounts({ ...EMPTY, scenario: "races", untestedLimits: ["POST /a"] }, null, {});
  expect(blindSpots([{ tally } as CampaignRow])).toEqual(["the limits of POST /a"]);
});

test("a passing verdict names the writes that no request reached, and its page is not green", () => {
  const htmlOf = (unreached: string[], stoppedBy: string | null = null) => {
    const counts = pairCounts(
      { ...EMPTY, scenario: "races", pairs: [{ orderCount: 1 }] as never, unreached },
      null,
      { pairs: 1 },
    );
    const rows = [{ tally: { ...counts, seedCount: 1, behaviour: { features: [] }, virtualUs: 0 } }];
    const document = { rows, keptPlans: [], stoppedBy, campaign: { shard: null } } as never;
    const verdict = campaignVerdict(document, { news: [], known: [], vanished: [], dropped: [] } as never);
    return verdictHtml(verdict, document) + leftHtml(verdict);
  };
  expect(htmlOf([])).toContain('"verdict good"');
  expect(htmlOf(["a.ts:3"])).toMatch(/"verdict notable"[^]*Not tested: the writes at a\.ts:3/);
  expect(htmlOf([], "signal")).toMatch(/"verdict bad".*INCOMPLETE/);
});

test("a passing verdict names the user's invariants, unless another scenario checked them for that variant", () => {
  const tally = pairCounts({ ...EMPTY, scenario: "races", ownInvariants: ["a", "b"] }, null, {});
  const search = { policy: "shop#old", tally } as CampaignRow;
  const checking = (policy: string, ...invariants: string[]) =>
    ({ policy, tally: { tested: { invariants } } }) as unknown as CampaignRow;
  const both = ['your invariants "a", "b" (the searches do not check them)'];
  expect(blindSpots([search])).toEqual(both);
  expect(blindSpots([search, checking("shop#new", "a", "b")])).toEqual(both);
  expect(blindSpots([search, checking("shop#old", "a", "b")])).toEqual([]);
});
