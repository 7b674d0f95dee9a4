import { expect, test } from "vitest";
import { verdictHtml } from "../../../sim/campaign/report/campaign/index-tables.ts";
import { hiddenKindsText } from "../../../sim/campaign/report/campaign/verdict.ts";
import type { CampaignRow } from "../../../sim/campaign/search/ledger.ts";
import { pairCounts } from "../../../sim/services/search/pair-counts.ts";

const EMPTY = { readyMs: 0, setup: [], ignoredTables: [], operations: [], pairs: [], notes: [] };

test.each([
  [[], ""],
  [["large objects on db"], ", but unable to see changes to large objects on db"],
  [["a", "b", "c", "d", "e", "f"], ", but unable to see changes to a, b, c, d and 2 more"],
])("a passing verdict says once that it could not observe changes to %j", (uncaptured, text) => {
  const rows = (["races", "partial-failures"] as const).map(
    (scenario) => ({ tally: pairCounts({ ...EMPTY, scenario, uncaptured }, null, {}) }) as CampaignRow,
  );
  expect(hiddenKindsText(rows)).toBe(text);
});

test("a passing verdict says which routes were never driven to their limit, such as a quota", () => {
  const tally = pairCounts({ ...EMPTY, scenario: "races", untestedLimits: ["POST /a"] }, null, {});
  expect(hiddenKindsText([{ tally } as CampaignRow])).toBe(
    ", but no limit was reached or tested for POST /a",
  );
});

test("a passing verdict names the writes that no request reached, and its page is not green", () => {
  const htmlOf = (unreached: string[], stoppedBy: string | null = null) => {
    const counts = pairCounts({ ...EMPTY, scenario: "races", unreached }, null, {});
    const rows = [{ tally: { ...counts, seedCount: 0, behaviour: { features: [] }, virtualUs: 0 } }];
    return verdictHtml(
      { rows, keptPlans: [], stoppedBy } as never,
      { news: [], known: [], vanished: [], dropped: [] } as never,
    );
  };
  expect(htmlOf([])).toContain('"verdict good"');
  expect(htmlOf(["a.ts:3"])).toMatch(/"verdict notable".*but the writes at a\.ts:3 never ran/);
  expect(htmlOf([], "signal")).toMatch(/"verdict notable".*INCOMPLETE/);
});
