/** A study gives advice only where its runs, the policy's guarantees and the stated costs support it. */
import { marked } from "marked";
import { describe, expect, test } from "vitest";
import { plainPage } from "../../../sim/campaign/report/text/page.ts";
import { literalMarkdown } from "../../../sim/campaign/report/text/markdown-text.ts";
import { ratio, value } from "../../../sim/engine/check/measures/measure.ts";
import { verdictLines } from "../../../sim/experiments/report/study/screen.ts";
import type { StudyReport } from "../../../sim/experiments/study/explore.ts";
import { CRASH, reportOn, textOf } from "./given-figures.ts";
import { defined } from "../../support/defined.ts";

const verdictLineOf = (report: StudyReport): string =>
  verdictLines(report, { file: "s.yaml" }, plainPage).join(" ");

describe("a bound that allows no exception, which no run shows,", () => {
  test.each([
    ["lost-writes = 0", "quorum(read=2,write=1)", CRASH, "undecided"],
    ["lost-writes <= 0", "async-primary", CRASH, "undecided"],
    ["lost-writes = 0", "quorum(read=2,write=2)", CRASH, "met"],
    ["stale-hits = 0", "quorum(read=1,write=2)", [], "undecided"],
    ["stale-hits = 0", "quorum", [], "met"],
    // A primary orders all writes until a failover, which takes a fault.
    ["stale-hits = 0", "async-primary", [], "met"],
    ["stale-hits = 0", "async-primary", CRASH, "undecided"],
    ["broken-keys = 0", "quorum", [], "undecided"],
    ["broken-keys = 0", "abd", [], "met"],
    ["expired-keys = 0", "naive", [], "undecided"],
    ["t-visibility-10ms = 100%", "quorum(read=1,write=1)", [], "undecided"],
    ["origin-stale-reads = 0", "abd", [], "undecided"],
    ["availability = 100%", "abd", CRASH, "undecided"],
    ["cross-zone-bytes = 0", "abd", CRASH, "met"],
    ["lost-writes < 1%", "quorum(read=2,write=1)", CRASH, "met"],
  ])("%s under %s with the faults %j is %s", async (bound, policy, faults, verdict) => {
    const [measure = ""] = bound.split(" ");
    const fields = { policies: [policy], faults: { some: faults }, bounds: [bound], seeds: 2 };
    const { search } = await reportOn(fields, () => ({
      [measure]: ratio(bound.endsWith("100%") ? 1000 : 0, 1000),
    }));
    expect(search?.candidates[0]?.bounds).toMatchObject([{ verdict }]);
  });
});

test("candidates whose costs tie are all recommended, and each runs fresh seeds", async () => {
  const report = await reportOn({ bounds: ["messages < 99"] }, (seed, { policy }) => ({
    messages: ratio(policy === "abd" ? 763 + (seed % 2) * 20 : 784 - (seed % 2) * 20, 100),
  }));
  expect(verdictLineOf(report)).toMatch(/^Verdict: choose abd or quorum\./);
  expect(report.search?.candidates.map(({ confirmation }) => confirmation?.result)).toEqual([
    "confirmed",
    "confirmed",
  ]);
});

test("a candidate's open bound gets its seeds even beside a cheaper candidate", async () => {
  const abdAmong = async (...policies: string[]) => {
    const fields = { policies, bounds: ["availability >= 99.9%"], seeds: "5..100" };
    const { search } = await reportOn(fields, (_, { policy }) => ({
      availability: policy === "abd" ? ratio(100, 100) : ratio(9000, 9000),
    }));
    return search?.candidates[0]?.bounds;
  };
  expect(await abdAmong("abd")).toMatchObject([{ verdict: "met" }]);
  expect(await abdAmong("abd", "quorum")).toEqual(await abdAmong("abd"));
});

test("a candidate that is out names the conditions in which it meets all bounds", async () => {
  const clusters = { memory: {}, logged: { durability: "journal" } };
  const fields = { policies: ["abd"], clusters, bounds: ["recovery < 1s"], seeds: 5 };
  const report = await reportOn(fields, (_, { scenario }) => ({
    recovery: value(scenario.cluster.durability === "journal" ? 100 : 9000),
  }));
  expect(textOf(report)).toMatch(/abd misses "recovery < 1s": .* It meets all bounds in "logged"\.\n/);
});

describe("the defaults of a study", () => {
  const defaultsOf = async (scenario: object, faults: object[] = []) =>
    (await reportOn({ scenario, faults: { some: faults }, policies: ["quorum"], seeds: 2 }, () => ({})))
      .defaults;
  const roundTrips = { us: { eu: "80ms" } };

  test.each([
    ["network.regions.jitter 2%", { network: { regions: { roundTrips } } }],
    ["network.latency lognormal (median 2ms, p99 20ms)", {}],
    ["network.queue 64KB", { network: { bandwidth: "1MB/s" } }],
    ["disk.sync constant (delay 1ms)", { cluster: { durability: "journal" } }],
    ["origin.concurrency 10", { origin: {} }],
    ["application.timeout 2s", { origin: {}, workload: { deadline: "2s" } }],
    ["workload.mix (get 5, set 4, delete 1)", {}],
    ["timing.retryMs 100ms", {}],
    ["quorum.read 3", { cluster: { machines: 5, replication: 5 } }],
  ])("include %s for %j", async (expected, scenario) => {
    expect(await defaultsOf(scenario)).toContain(expected);
  });

  test("include those of a fault", async () => {
    expect(await defaultsOf({}, CRASH)).toEqual(
      expect.arrayContaining(["crash.count 1..2", "crash.disk lost"]),
    );
  });

  test("leave out what the study states, and what no run has", async () => {
    const scenario = { network: { regions: { roundTrips, jitter: 0 } }, timing: { retryMs: "1s" } };
    expect(defined(await defaultsOf(scenario)).join()).not.toMatch(/jitter|retryMs |disk|origin/);
  });
});

test("the assumptions describe the value of a range that was found", async () => {
  const fields = {
    scenario: { cluster: { durability: "journal" }, disk: { sync: { kind: "constant", delay: "5ms" } } },
    policies: ["abd"],
    find: { highest: "disk.sync.delay", from: "5ms", to: "25ms", step: "10ms" },
    bounds: ["messages < 20"],
    seeds: 2,
  };
  const { assumptions } = await reportOn(fields, (_, { scenario: { disk } }) => ({
    messages: ratio("ms" in disk.sync ? disk.sync.ms : 0, 1),
  }));
  expect(assumptions[0]).toBe("Range: disk.sync.delay from 25ms to 5ms. The lines below describe 15ms.");
  expect(assumptions).toContain("Also set: disk.sync constant (delay 15ms).");
});

test.each(["./__tests__/mine.ts", "a*b*c", "[x](y) `z` ~~w~~", "<b>x</b> &amp;", "C:\\_a_\\b"])(
  "the name %s stays text in a study's Markdown",
  (name) => {
    const html = marked.parseInline(literalMarkdown(name), { async: false });
    expect(html).toBe(
      name
        .replaceAll("&", "&amp;")
        .replaceAll("<", "&lt;")
        .replace(/(?<=b)>/g, "&gt;"),
    );
  },
);
