import { describe, expect, test } from "vitest";
import { plainStyle } from "../../../sim/campaign/report/text/style.ts";
import { studyCsv, studyJson, studyMarkdown } from "../../../sim/experiments/report/study/exports.ts";
import { studyPage } from "../../../sim/experiments/report/study/page.ts";
import { renderStudy } from "../../../sim/experiments/report/study/screen.ts";
import { explore, NothingToReportError, type StudyReport } from "../../../sim/experiments/study/explore.ts";
import { ABD_ALONE, localPool, study } from "./small-comparison.ts";

describe("running a policy comparison", () => {
  let report: StudyReport;

  test("gives the same report with one worker and with three", async () => {
    report = await explore(study(), { pool: localPool(1) });
    expect(await explore(study(), { pool: localPool(3) })).toEqual(report);
    expect(report.rows.map(({ condition, policy }) => `${condition}: ${policy}`)).toEqual([
      "usual, none: abd",
      "usual, none: quorum",
      "usual, none: naive",
      "usual, partition: abd",
      "usual, partition: quorum",
      "usual, partition: naive",
    ]);
  });

  test("gives paired differences from the baseline, and no violated guarantee", () => {
    const [abd, quorum, seed] = report.rows;
    expect(abd?.differences.map(({ value }) => value)).toEqual([0, 0, 0, 0, 0]);
    const [own, base, paired] = [quorum?.estimates[0], abd?.estimates[0], quorum?.differences[0]];
    expect(paired?.value).toBeCloseTo((own?.value ?? 0) - (base?.value ?? 0));
    expect(seed?.broken.every(({ isPromised }) => !isPromised)).toBe(true);
    for (const { broken } of report.rows) expect(broken.filter(({ isPromised }) => isPromised)).toEqual([]);
  });

  test("names the bound that each policy does not meet", () => {
    const { cheapest, candidates = [] } = report.search ?? {};
    expect(cheapest).toBeNull();
    for (const { policy, eliminatedBy } of candidates) {
      const lost = report.rows
        .filter((row) => row.policy === policy)
        .map(({ estimates }) => estimates[3]?.value);
      const isLosing = lost.some((value) => value !== 0);
      expect(eliminatedBy?.bound).toBe(isLosing ? "lost-writes = 0" : "messages < 0.1");
    }
    expect(candidates).toHaveLength(3);
  });

  test("applies a bound only under the condition that it names", async () => {
    const { conditions, ...rest } = study({ measures: ["messages"], candidates: ABD_ALONE });
    const [condition] = conditions;
    if (condition === undefined) throw new Error("no condition");
    for (const [within, verdict] of [
      ["few", "missed"],
      ["many", "no-evidence"],
    ] as const) {
      const bound = {
        text: `messages < 0.1 in ${within}`,
        measure: "messages",
        operator: "<",
        limit: 0.1,
        within,
      } as const;
      const few = { ...rest, conditions: [{ ...condition, cluster: "few" }], bounds: [bound] };
      const { search } = await explore(few, { pool: localPool(1) });
      expect(search?.candidates[0]?.bounds).toMatchObject([{ verdict }]);
    }
  });

  test("keeps only the seeds that all policies finished when it is interrupted, and says so", async () => {
    const stop = new AbortController();
    let left = 6 + 15;
    const pool = localPool(1);
    const counting: typeof pool = {
      ...pool,
      perform(task) {
        // Six tasks are one seed with every policy under every condition. The first table takes one seed.
        if (--left === 0) stop.abort();
        return pool.perform(task);
      },
    };
    const partial = await explore(study({ seeds: 100 }), { pool: counting, signal: stop.signal });
    expect(partial).toMatchObject({ seeds: 2, isInterrupted: true });
    expect(partial.rows).toEqual(report.rows);
    expect(report.isInterrupted).toBe(false);
    expect(studyMarkdown(partial, "s.yaml")).toContain(
      "Interrupted: these results are from the 2 seeds that finished",
    );
    await expect(explore(study(), { pool, signal: AbortSignal.abort() })).rejects.toThrow(
      NothingToReportError,
    );
  });

  test("writes text, Markdown, CSV, JSON and a self-contained HTML page", () => {
    const lines = renderStudy(report, { file: "s.yaml" }, { width: 100, style: plainStyle });
    expect(lines.join("\n")).toContain("No policy meets all bounds.");
    expect(studyMarkdown(report, "s.yaml")).toContain("| policy | read-p50 | availability |");
    const csv = studyCsv(report).trimEnd().split("\n");
    expect(csv).toHaveLength(1 + report.rows.length * report.measures.length);
    expect(csv[1]).toMatch(/^"usual, none",-,usual,none,-,abd,-,read-p50,[\d.]+,/);
    expect(JSON.parse(studyJson(report))).toMatchObject({ format: "cache-sim/study-report", seeds: 2 });
    const page = studyPage(report, { studyFile: "s.yaml", pageOf: () => null });
    expect(page).toContain("A &lt;b&gt;question&lt;/b&gt;.");
    expect(page).toContain("default-src &#39;none&#39;".replaceAll("&#39;", "'"));
    expect(page).not.toMatch(/(?:src|href)="(?!#)/);
    const brokenCount = report.rows.filter(({ broken }) => broken.length > 0).length;
    const rowCount = 2 * report.policies.length + report.rows.length + brokenCount;
    expect(page.match(/<th scope="row">/g)).toHaveLength(rowCount);
  });
});
