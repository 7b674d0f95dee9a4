import { readdirSync, readFileSync } from "node:fs";
import { describe, expect, test } from "vitest";
import { plainPage } from "../../../sim/campaign/report/text/page.ts";
import { knownNames } from "../../../sim/cli/known.ts";
import { renderProblem } from "../../../sim/engine/plan/load/load-problem.ts";
import { studyMarkdown } from "../../../sim/experiments/report/study/exports.ts";
import { decisionPlots } from "../../../sim/experiments/report/study/decision-plot.ts";
import { studyPage } from "../../../sim/experiments/report/study/page.ts";
import { plotsOf, timePlotsOf } from "../../../sim/experiments/report/study/plots.ts";
import { renderStudy, verdictLines } from "../../../sim/experiments/report/study/screen.ts";
import { seriesOf } from "../../../sim/experiments/report/study/series.ts";
import { type Figure, ratio } from "../../../sim/engine/check/measures/measure.ts";
import { type CellResult, type CellTask, NOTHING } from "../../../sim/experiments/study/cell.ts";
import { explore, type StudyReport } from "../../../sim/experiments/study/explore.ts";
import { loadStudy } from "../../../sim/experiments/study/load-study.ts";

const CURVES = { hits: [], staleHits: [], called: [], answered: [], found: [], foundStale: [], faulty: [] };

/**
 * Runs a study on given figures. Every run has 100 requests, of which only those of `naive` fail or are lost.
 */
async function reportOn(
  fields: object,
  broken: CellResult["runs"][number]["broken"] = [],
): Promise<StudyReport> {
  const input = {
    name: "s",
    story: "Why.",
    policies: ["naive", "abd", "quorum"],
    cost: "messages",
    seeds: 2,
    ...fields,
  };
  const loaded = loadStudy(JSON.stringify(input), "s.json", knownNames);
  if (!loaded.ok) throw new Error(loaded.problems.map(renderProblem).join("\n"));
  const perform = async ({ policy, firstSeed, lastSeed, measures }: CellTask): Promise<CellResult> => {
    const given: Record<string, Figure> = {
      messages: ratio(policy.length, 1),
      availability: ratio(100, 100),
      "broken-keys": ratio(0, 1),
      "lost-writes": ratio(policy === "naive" ? 30 : 0, 100),
    };
    const figures = measures.map((name) => given[name] ?? NOTHING);
    const runs = Array.from({ length: lastSeed - firstSeed + 1 }, (_, index) => {
      return {
        seed: firstSeed + index,
        figures,
        broken: policy === "quorum" ? broken : [],
        curves: CURVES,
        error: null,
      };
    });
    const promises = ["linearizable", "acknowledged-writes-survive"].map((invariant) => ({
      invariant,
      until: [],
    }));
    return { promises, runs };
  };
  return explore(loaded.value, { pool: { slotCount: 1, perform, close: async () => undefined } });
}

function screenOf(report: StudyReport, flags = {}): string[] {
  const invocation = { file: "s.yaml", ...flags };
  return [...renderStudy(report, invocation, plainPage), ...verdictLines(report, invocation, plainPage)];
}

const flat = (lines: readonly string[]): string => lines.join(" ").replaceAll(/\s+/g, " ");
const UNDECIDED = { bounds: ["lost-writes = 0", "availability >= 99.9%"] };

describe("the summary of a policy comparison", () => {
  test("limits the share of broken keys by the fresh seeds, if those tested more keys", async () => {
    const report = await reportOn({ bounds: ["broken-keys = 0"], seeds: 3, confirmSeeds: 20 });
    // 20 keys leave a share of 1 - 0.025^(1/20) possible. The first 3 would leave 70.8%.
    expect(studyMarkdown(report, "s.yaml")).toContain("at most 16.8% of keys are affected");
  });

  test("calls policies undecided if they have missed no bound, and asks for more seeds", async () => {
    const lines = screenOf(await reportOn(UNDECIDED));
    expect(lines).toContain(
      "Undecided: abd and quorum may meet all bounds, but 2 seeds are too few to show it.",
    );
    expect(lines).toContainEqual(expect.stringMatching(/^abd +none seen +undecided: 100% +3$/));
    expect(lines).toContainEqual(expect.stringMatching(/^naive +missed: 30% +undecided: 100% +5$/));
    // 200 successes leave a rate of 0.025^(1/200) = 98.17% possible.
    expect(flat(lines)).toContain(
      'Each of abd and quorum is undecided on "availability >= 99.9%": with 2 seeds, it could still be as low as 98.17%.',
    );
    expect(lines.slice(-2)).toEqual([
      "Verdict: undecided. Run more seeds:",
      `  npx cache-sim explore s.yaml --seeds ${/About (\d+) seeds would decide it/.exec(flat(lines))?.[1]}`,
    ]);
  });

  test.each([
    [
      { ...UNDECIDED },
      { isQuick: true },
      "Verdict: undecided. Run the whole study: npx cache-sim explore s.yaml",
    ],
    [
      { bounds: ["messages < 1"], seeds: 5 },
      { hasReports: true },
      "Verdict: no recommendation. Every candidate is ruled out: change the design or the bounds, and run: npx cache-sim explore s.yaml",
    ],
    [
      { bounds: ["messages < 4"], seeds: 20 },
      { hasReports: true },
      "Verdict: choose abd. Print every table: npx cache-sim explore s.yaml --full",
    ],
    [
      { bounds: ["lost-writes = 0"] },
      {},
      "Verdict: choose abd, provisionally. Run more seeds: npx cache-sim explore s.yaml --seeds 20",
    ],
  ])("ends with the verdict and one command for %j", async (fields, flags, expected) => {
    expect(flat(screenOf(await reportOn(fields), flags).slice(-2))).toBe(expected);
  });

  test("ends with the replay of a violated guarantee, even if another policy wins", async () => {
    const report = await reportOn({ bounds: ["lost-writes = 0"] }, [{ name: "regular", isPromised: true }]);
    expect(flat(screenOf(report))).toMatch(
      /The study fails, because quorum violates its guarantee regular .* replay s\.yaml --policy quorum --seed 1 --under all$/,
    );
  });

  test("states the inputs in every format, but no secret", async () => {
    const report = await reportOn({
      scenario: {
        cluster: { machines: 3 },
        network: { regions: { roundTrips: { a: { b: "61ms" } } } },
        workload: { clients: 4, from: { a: "75%", b: "25%" }, rate: "23/s" },
      },
      faults: { crash: [{ kind: "crash", count: 1, lasts: "2s" }] },
      settings: { patient: { timing: { retryMs: "347ms" } }, locked: { config: { password: "letmein" } } },
    });
    for (const text of [
      flat(screenOf(report)),
      studyMarkdown(report, "s.yaml"),
      studyPage(report, { studyFile: "s.yaml", pageOf: () => null }),
    ]) {
      for (const fact of [
        "a to b 61 ms",
        "4 clients (3 in a, 1 in b), 23 requests a second",
        "crash (once per run, lasts 2s)",
        "timing.retryMs 347ms",
      ])
        expect(text).toContain(fact);
    }
    expect(JSON.stringify(report)).not.toContain("letmein");
  });

  test("gives a warning of overload, the tolerated failures and the winner's configuration in every format", async () => {
    const plain = await reportOn({ bounds: ["lost-writes = 0"] });
    const capacity = { costs: "shipped", error: 0.5, utilisation: 0.7, isNearSaturation: true } as const;
    const tolerance = { readNodes: 2, writeNodes: 1, readZones: 0, writeZones: 0 };
    const report: StudyReport = {
      ...plain,
      rows: plain.rows.map((row) => ({ ...row, capacity, tolerance })),
      deployments: [
        {
          conditions: ["all"],
          serverConfig: "policy: abd\n",
          libraryCode: "createCache()",
          caveats: ["No such setting."],
        },
      ],
    };
    const page = studyPage(report, { studyFile: "s.yaml", pageOf: () => null }).replaceAll("<wbr>", "");
    for (const text of [flat(screenOf(report, { isFull: true })), studyMarkdown(report, "s.yaml"), page]) {
      for (const fact of [
        "Near overload: under abd, a node uses up to 70% of its CPU. The calibrated CPU costs may be 50% off",
        "reads 2 nodes, writes 1 node",
        "policy: abd",
        "createCache()",
        "No such setting.",
      ])
        expect(text).toContain(fact);
    }
  });

  test("fits one screen with 90 candidates and 12 bounds, and says what it left out", async () => {
    const settings = Object.fromEntries(
      Array.from({ length: 30 }, (_, index) => [`s${index}`, { timing: { retryMs: `${100 + index}ms` } }]),
    );
    const bounds = Array.from({ length: 12 }, (_, index) => `messages < ${10 + index}`);
    const report = await reportOn({ settings, bounds, measures: ["messages"] });
    const lines = screenOf(report);
    expect(lines.length).toBeLessThanOrEqual(38);
    expect(lines.filter((line) => line.length > 100)).toEqual([]);
    expect(flat(lines)).toMatch(/\(--full shows \d+ more assumptions\)/);
    expect(flat(screenOf(report, { isFull: true }))).toContain('Also set "s29": timing.retryMs 129ms.');
  });

  const folder = new URL("../../../reports/examples/", import.meta.url);
  test("shows every bound and the cost side by side, and the counts of operations in a note", () => {
    const report = JSON.parse(readFileSync(new URL("quorum-sizes.json", folder), "utf8")) as StudyReport;
    const text = screenOf(report).join("\n");
    expect(text).toMatch(/^quorum\(read=1,write=3\) +met: [\d.]+ms +none seen +met: [\d.]+% +0ms/m);
    expect(text).toMatch(/^In the first row: read-p99 \([\d,]+ ops, \d+ not cached\)/m);
  });

  test.each(readdirSync(folder).filter((file) => file.endsWith(".json")))(
    "fits one screen for %s",
    (file) => {
      const lines = screenOf(JSON.parse(readFileSync(new URL(file, folder), "utf8")) as StudyReport);
      expect(lines.length).toBeLessThanOrEqual(38);
      expect(lines.filter((line) => line.length > 100)).toEqual([]);
    },
  );
});

test("t-visibility is plotted for each delay that has probes", async () => {
  const report = await reportOn({ policies: ["abd"] });
  const visibility = [
    { afterMs: 0, probeCount: 8, visibleCount: 2 },
    { afterMs: 1, probeCount: 0, visibleCount: 0 },
    { afterMs: 10, probeCount: 8, visibleCount: 8 },
  ];
  const plots = timePlotsOf({ ...report, rows: report.rows.map((row) => ({ ...row, visibility })) }, "all");
  expect(plots).toMatchObject([{ title: "t-visibility", lines: [{ points: [[0, 0.25], null, [1, 1]] }] }]);
});

test("a measure without values gets no plot", async () => {
  const report = await reportOn({
    sweeps: { load: { points: { 1: {}, 2: {} }, plots: ["read-p50", "messages"] } },
  });
  expect(
    seriesOf(report)
      .flatMap(plotsOf)
      .map(({ file }) => file),
  ).toEqual(["load-messages.svg"]);
});

describe("the first chart", () => {
  // The policies send 5, 3 and 6 messages, and only naive loses writes.
  test.each([
    [
      "the bound that ruled out a cheaper candidate",
      ["lost-writes = 0", "messages > 5.5"],
      "messages",
      ["> 5.5"],
    ],
    ["the cost if it chose among several", ["lost-writes = 0"], "messages", []],
    ["the bound that left one candidate", ["messages < 5.5", "lost-writes = 0"], "lost-writes", ["= 0"]],
  ])("shows %s", async (_, bounds, measure, limits) => {
    const [plot] = decisionPlots(await reportOn({ bounds }));
    expect(plot?.title).toBe(`${measure} by candidate`);
    expect(plot?.limits?.map(([, text]) => text)).toEqual(limits);
  });

  test("draws each candidate's figure and the limit to scale", async () => {
    const [plot] = decisionPlots(await reportOn({ bounds: ["messages < 4"] }));
    expect(plot?.limits).toEqual([[4 / 6, "< 4"]]);
    expect(plot?.lines.map(({ points }, place) => points[place]?.[1])).toEqual([5 / 6, 3 / 6, 1]);
  });
});

test("every format has the figures first, then the assumptions, and then the recommendation", async () => {
  const report = await reportOn({ bounds: ["messages < 4"] });
  for (const text of [
    flat(screenOf(report)),
    studyMarkdown(report, "s.yaml"),
    studyPage(report, { studyFile: "s.yaml", pageOf: () => null }),
  ])
    expect(text).toMatch(/missed: [^]*Defaults: [^]*abd is the only candidate/);
});

test("the story stays text in Markdown", async () => {
  const report = await reportOn({ story: "<img src=x> [a](b)\n# *c*" });
  expect(studyMarkdown(report, "s.yaml")).toContain(
    String.raw`Question: &lt;img src=x&gt; \[a\](b) \# \*c\*`,
  );
});
