import { describe, expect, test } from "vitest";
import { measures } from "../../../../sim/engine/check/measures/index.ts";
import { drawPlan } from "../../../../sim/engine/plan/draw/draw-plan.ts";
import { run } from "../../../../sim/engine/run/run.ts";
import { renderExpectations } from "../../../../sim/campaign/report/campaign/expectations.ts";
import { indexPage } from "../../../../sim/campaign/report/campaign/index-page.ts";
import { junitXml } from "../../../../sim/campaign/report/campaign/junit.ts";
import { markdownSummary } from "../../../../sim/campaign/report/campaign/markdown.ts";
import { renderOutput } from "../../../../sim/campaign/report/campaign/outputs.ts";
import { campaignVerdict } from "../../../../sim/campaign/report/campaign/verdict.ts";
import { plainStyle } from "../../../../sim/campaign/report/text/style.ts";
import { runCampaign } from "../../../../sim/campaign/search/campaign.ts";
import { expectedViolations } from "../../../../sim/engine/registry/expected-violations.ts";
import { seedsOfShard, type Shard } from "../../../../sim/engine/registry/job.ts";
import { compareWith } from "../../../../sim/campaign/search/document/baseline.ts";
import { documentSchema } from "../../../../sim/campaign/search/document/document-schema.ts";
import { documentText } from "../../../../sim/campaign/search/document/document-text.ts";
import {
  type CampaignDocument,
  documentFindings,
  documentOf,
} from "../../../../sim/campaign/search/document/document.ts";
import { mergeDocuments } from "../../../../sim/campaign/search/document/merge-documents.ts";
import { shardsOf } from "../../../../sim/campaign/search/document/shards.ts";
import { toySystem } from "../../../support/toy-system.ts";
import { invariants, systems, toyScenario, localExecutor } from "../toy-harness.ts";

const options = { linkOf: () => null, checkout: { pathOf: (file: string) => file, lineLength: () => 0 } };

const seeds = { first: 1, last: 9 };
const policy = toySystem.policies[0]?.name ?? "";

async function documentFor(expected: readonly string[], shard: Shard | null = null, failuresMax?: number) {
  const jobs = [{ scenario: { ...toyScenario("one"), expect: [...expected] }, policy, file: "one.yaml" }];
  const slice = (shard === null ? null : seedsOfShard(seeds, shard)) ?? seeds;
  const report = await runCampaign({
    jobs,
    seeds,
    slice,
    executor: localExecutor(),
    ...(failuresMax !== undefined && { failuresMax }),
  });
  return documentOf(report, {
    jobs,
    isStrict: false,
    shard,
    regressions: { replayed: 0, wrong: [] },
    keptPlans: [],
    invariants,
    isExpected: expectedViolations({ systems, invariants }, false),
    systems,
  });
}

const crossedBounds = (document: CampaignDocument): string[] =>
  documentFindings(document).flatMap(({ kind, name }) => (kind === "bound" ? [name] : []));

const MET = "read-p99 >= 0ms";
const CROSSED = "read-p99 < 0ms";
const OF_RUN = "stale-age-max < 0ms";

const whole = await documentFor([MET, CROSSED, OF_RUN]);
const shards: { file: string; document: CampaignDocument }[] = [];
for (const index of [1, 2]) {
  const document = await documentFor([MET, CROSSED, OF_RUN], { index, count: 2 });
  shards.push({ file: `${index}.json`, document });
}

describe("a campaign's expected limits on metrics", () => {
  test("fail the campaign in every output format when they are violated", () => {
    expect(crossedBounds(whole)).toEqual([CROSSED, OF_RUN]);
    const comparison = compareWith(whole, null);
    expect(campaignVerdict(whole, comparison).status).toBe("failed");
    for (const text of [
      junitXml(whole, comparison),
      markdownSummary(whole, comparison),
      renderOutput("github", whole, comparison, options),
      indexPage(whole, comparison, { linkOf: () => null }),
    ]) {
      expect(text).toContain("read-p99 &lt; 0ms".replace("&lt;", text.includes("&lt;") ? "&lt;" : "<"));
      expect(text).toContain("the worst is seed");
      expect(text).toContain("--seed");
    }
    const lines = renderExpectations(whole.rows, true, { width: 120, style: plainStyle });
    expect(lines.filter((line) => line.includes("CROSSED"))).toHaveLength(2);
    expect(lines.find((line) => line.includes(MET))).toContain("met");
  });

  test("appear as findings in schema-valid JSON reports, also of shards", () => {
    for (const document of [whole, ...shards.map((shard) => shard.document)]) {
      const json = renderOutput("json", document, compareWith(document, null), options);
      const { data, error } = documentSchema.safeParse(JSON.parse(json));
      expect(error).toBeUndefined();
      expect(data?.findings?.map(({ name }) => name)).toEqual(crossedBounds(document));
    }
  });

  test("let the campaign pass when they are met", async () => {
    const document = await documentFor([MET]);
    expect(crossedBounds(document)).toEqual([]);
    expect(campaignVerdict(document, compareWith(document, null)).status).toBe("passed");
  });

  test("give the same result for merged shards, while one shard checks only per-run bounds", () => {
    const timeless = (document: CampaignDocument): string =>
      documentText({ ...document, timings: { workers: 0, elapsedMs: 0, busyMs: [] } });
    expect(timeless(mergeDocuments(shardsOf(shards)))).toBe(timeless(whole));
    for (const { document } of shards) expect(crossedBounds(document)).toEqual([OF_RUN]);
  });

  test("trigger the stop-after-N-failures option when a per-run limit is exceeded, but not a limit over all runs", async () => {
    expect((await documentFor([CROSSED], null, 1)).isComplete).toBe(true);
    const stopped = await documentFor([OF_RUN], null, 1);
    expect(stopped.rows[0]?.tally.seedCount).toBe(1);
    expect(crossedBounds(stopped)).toEqual([OF_RUN]);
  });
});

test("exactly the metrics declared as per-run give a single value per run, rather than samples or a ratio", async () => {
  const plan = drawPlan(toyScenario("one"), { seed: 1, policy, system: toySystem, invariants: [] });
  const outcome = await run(plan, { system: toySystem, invariants: [] });
  for (const { name, figure, isOfRun, quantile } of measures) {
    // The age of stale hits is the single value 0 if all hits were fresh.
    if (quantile !== undefined && name.startsWith("stale-age")) continue;
    expect([name, figure(outcome).kind === "value"]).toEqual([name, isOfRun === true]);
  }
});
