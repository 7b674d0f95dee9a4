import { readdirSync, readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { expect, test } from "vitest";
import { knownNames } from "../../../sim/cli/known.ts";
import { studyCsv, studyMarkdown } from "../../../sim/experiments/report/study/exports.ts";
import { valueText } from "../../../sim/experiments/report/study/figures.ts";
import type { StudyReport } from "../../../sim/experiments/study/explore.ts";
import { loadStudy } from "../../../sim/experiments/study/load-study.ts";
import { conditionName } from "../../../sim/experiments/study/study.ts";

const root = fileURLToPath(new URL("../../../", import.meta.url));
const names = readdirSync(`${root}studies`)
  .filter((file) => file.endsWith(".yaml"))
  .map((file) => file.replace(/\.yaml$/, ""));

test.each(names)(
  "the committed report of %s matches its policy comparison file (if not, run `npm run studies`)",
  (name) => {
    const loaded = loadStudy(readFileSync(`${root}studies/${name}.yaml`, "utf8"), "study", knownNames);
    if (!loaded.ok) throw new Error("not a study");
    const { seeds, candidates, measures, baseline, story, conditions } = loaded.value;
    const report = JSON.parse(readFileSync(`${root}reports/examples/${name}.json`, "utf8")) as StudyReport;
    // The search through a range ends at its answer.
    const lastPlace =
      candidates.find((each) => each.name === report.search?.cheapest)?.inRange?.place ?? Infinity;
    const policies = candidates
      .filter(({ inRange }) => (inRange?.place ?? 0) <= lastPlace)
      .map((each) => each.name);
    expect(report).toMatchObject({ name, story, baseline, seeds, policies, measures, isInterrupted: false });
    expect(report.conditions).toEqual(conditions.map(conditionName));
    expect(report.rows).toHaveLength(policies.length * conditions.length);
  },
);

test.each(names)("the committed Markdown and CSV of %s match its JSON report", (name) => {
  const committed = (extension: string): string =>
    readFileSync(`${root}reports/examples/${name}.${extension}`, "utf8");
  const report = JSON.parse(committed("json")) as StudyReport;
  expect(studyMarkdown(report, `studies/${name}.yaml`)).toBe(committed("md"));
  expect(studyCsv(report)).toBe(committed("csv"));
});

test.each(names)(
  "the policy comparison %s calls its recommendation provisional unless fresh seeds confirmed it",
  (name) => {
    const { search } = JSON.parse(
      readFileSync(`${root}reports/examples/${name}.json`, "utf8"),
    ) as StudyReport;
    const isProvisional = search !== null && search.cheapest !== null && search.isConfirmed !== true;
    expect(/provisional/i.test(readFileSync(`${root}studies/${name}.md`, "utf8"))).toBe(isProvisional);
  },
);

/** A figure with a unit or with decimals, as reports print it. */
const FIGURE = /(?<![\w.])(?:\d[\d.]*(?:ms|%)|\d+\.\d+(?![\w.%]))/g;

/** The tables of a page, each after a line that begins with `Under _condition_`, cell by cell. */
function tablesOf(page: string): { condition: string; policy: string; measure: string; text: string }[] {
  return page
    .split(/^Under _/m)
    .slice(1)
    .flatMap((part) => {
      const condition = part.slice(0, part.indexOf("_"));
      const rows = part
        .split("\n")
        .filter((line) => line.startsWith("|"))
        .map((line) =>
          line
            .split("|")
            .slice(1, -1)
            .map((cell) => cell.trim()),
        );
      const [head = [], , ...body] = rows;
      return body.flatMap(([policy = "", ...cells]) =>
        cells.map((text, index) => ({ condition, policy, measure: head[index + 1] ?? "", text })),
      );
    });
}

test.each(names)("every figure quoted on the page of the policy comparison %s matches its report", (name) => {
  const page = readFileSync(`${root}studies/${name}.md`, "utf8");
  const report = JSON.parse(readFileSync(`${root}reports/examples/${name}.json`, "utf8")) as StudyReport;
  const cells = tablesOf(page);
  expect(cells.length).toBeGreaterThan(10);
  const reported = cells.map(({ condition, policy, measure }) => {
    const row = report.rows.find((each) => each.condition === condition && each.policy === policy);
    const estimate = row?.estimates[report.measures.indexOf(measure)];
    const text = estimate === undefined ? "not there" : valueText(measure, estimate);
    return { condition, policy, measure, text };
  });
  expect(cells).toEqual(reported);
  // What sentences say is in a table of the report, or what the study asks for.
  const texts = ["reports/examples/" + name + ".md", "studies/" + name + ".yaml"];
  const known = new Set(texts.flatMap((file) => readFileSync(`${root}${file}`, "utf8").match(FIGURE) ?? []));
  const told = page.replaceAll(/\d[\d.]* messages for each operation/g, "").match(FIGURE) ?? [];
  expect(told.filter((figure) => !known.has(figure))).toEqual([]);
});
