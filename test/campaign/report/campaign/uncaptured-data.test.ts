import { expect, test } from "vitest";
import { hiddenKindsText } from "../../../../sim/campaign/report/campaign/verdict.ts";
import type { CampaignRow } from "../../../../sim/campaign/search/ledger.ts";
import { pairCounts } from "../../../../sim/services/search/pair-counts.ts";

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
