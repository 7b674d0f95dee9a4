import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { asServed } from "../../../sim/campaign/explain/explain.ts";
import type { Plan } from "../../../sim/engine/contract/plan.ts";
import { callStory } from "../../../sim/campaign/explain/calls/call-story.ts";
import { optionsFor } from "../../../sim/engine/registry/registry.ts";
import { describeCalls } from "../../../sim/campaign/report/calls/described-calls.ts";
import { findingStory } from "../../../sim/campaign/report/calls/finding-story.ts";
import { replay } from "../../../sim/engine/trace/replay.ts";
import { createServiceFiles } from "../../support/service-files.ts";
import { repairedLines, SHOP_INVARIANTS } from "../../support/shop-bugs.ts";

const { load } = createServiceFiles();

test("in one run with all five bugs of the shop, each story names a line that the repair changes", async () => {
  const plan = JSON.parse(readFileSync("test/fixtures/plans/hasty-shop.plan.json", "utf8")) as Plan;
  const replayed = await replay(plan, optionsFor(await load(plan.policy), plan));
  const { violations } = replayed.outcome;
  expect(new Set(violations.map(({ invariant }) => invariant))).toEqual(new Set(SHOP_INVARIANTS));
  for (const violation of violations) {
    const { observation, steps } = describeCalls(callStory(replayed, violation));
    expect(observation?.text, violation.summary).toMatch(repairedLines(violation.invariant));
    const { source } = findingStory(replayed, violation);
    expect(`${source?.file}:${source?.line}`, violation.summary).toMatch(repairedLines(violation.invariant));
    expect(steps.length).toBeLessThanOrEqual(10);
    if (violation.invariant !== "nobody pays twice") continue;
    const ends = replayed.events.filter(
      ({ kind, data }) =>
        kind === "client.return" && (data as { id: string }).id === violation.operations[0]?.id,
    );
    expect(
      ends.map((end) => asServed({ ...end, event: end.index, reached: null }, replayed.calls).reached),
    ).toEqual([["db", "payments", "redis"]]);
  }
});
