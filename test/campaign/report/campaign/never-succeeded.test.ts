import { expect, test } from "vitest";
import { campaignWarnings } from "../../../../sim/campaign/report/campaign/warnings.ts";
import { tallyBehaviour, withAnswers } from "../../../../sim/campaign/search/behaviour-tally.ts";
import { emptyTally } from "../../../../sim/campaign/search/tally.ts";

function rowOf(kind: string, error: string) {
  const outcome = {
    behaviour: { features: [], transitions: [] },
    record: { history: [{ f: "touch", kind, result: "fail", error }], plan: {} },
  } as unknown as Parameters<typeof withAnswers>[0];
  const tally = { ...emptyTally, behaviour: tallyBehaviour(1, withAnswers(outcome)) };
  return {
    scenario: error,
    policy: "naive",
    replication: 1,
    tally,
    isComplete: true,
    file: "s.yaml",
    mustHold: [],
    reachable: [],
  };
}

const WARNED = [expect.stringContaining("Never succeeded under naive: touch;")];

test("an operation that the policy does not implement gets no warning, even if some calls failed otherwise", () => {
  const failed = rowOf("touch", "unavailable");
  expect(campaignWarnings([failed])).toEqual(WARNED);
  expect(campaignWarnings([failed, rowOf("touch", "not-supported")])).toEqual([]);
});

test("an operation that always fails in one scenario gets a warning even if it is unsupported in another", () => {
  expect(campaignWarnings([rowOf("call", "unavailable"), rowOf("call", "not-supported")])).toEqual(WARNED);
});
