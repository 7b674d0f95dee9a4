/** The first page of a study's report, which the terminal, Markdown and HTML all open with. */
import { measureByName } from "../../../engine/check/measures/index.ts";
import type { JudgedBound, JudgedCandidate } from "../../study/cheapest.ts";
import { conductsOf } from "../../study/conduct.ts";
import type { StudyReport } from "../../study/explore.ts";
import { type Estimate, withFailures } from "../../study/statistics.ts";
import { answerOf, isUndecided, type StudyConclusion } from "./answer.ts";
import { measured } from "./figures.ts";
import type { NotedTable, TableCell } from "./noted-table.ts";
import { limitsOf } from "./summary.ts";

export interface Review extends StudyConclusion {
  readonly table: NotedTable;
  readonly assumptions: readonly string[];
  readonly limits: readonly string[];
}

export function reviewOf(report: StudyReport): Review {
  const answer = answerOf(report, conductsOf(report));
  return {
    ...answer,
    table: candidateTable(report),
    assumptions: report.assumptions ?? [],
    limits: limitsOf(report),
  };
}

/** The candidates against the bounds, best first. A study without bounds shows its measures instead. */
function candidateTable({ search, policies, measures, rows, conditions }: StudyReport): NotedTable {
  const title = "Candidates";
  const notes =
    conditions.length === 1 ? [] : ["Each figure is from the condition in which the policy did worst."];
  if (search === null) {
    const cells = (policy: string): string[] =>
      measures.map((name, index) =>
        worstText(
          name,
          rows.flatMap((row) => (row.policy === policy && row.estimates[index]) || []),
        ),
      );
    return {
      title,
      head: ["policy", ...measures],
      rows: policies.map((policy) => [policy, ...cells(policy)]),
      notes,
    };
  }
  const texts = [
    ...new Set(search.candidates.flatMap(({ bounds = [] }) => bounds.map(({ bound }) => bound))),
  ];
  const rank = (each: JudgedCandidate): number =>
    each.eliminatedBy === null ? 0 : isUndecided(each) ? 1 : 2;
  const ranked = search.candidates.toSorted(
    (a, b) => rank(a) - rank(b) || (a.cost ?? Infinity) - (b.cost ?? Infinity),
  );
  return {
    title,
    head: ["policy", ...texts, `cost: ${search.cost}`],
    rows: ranked.map(({ policy, cost, bounds, confirmation }) => {
      const judged = confirmation?.result === "refuted" ? confirmation.bounds : bounds;
      const cells = texts.map((text) => boundCell(judged?.find(({ bound }) => bound === text)));
      return [policy, ...cells, measured(search.cost, cost)];
    }),
    notes: notes.map((note) => `${note} The cost is the mean of all.`),
  };
}

function boundCell(judged: JudgedBound | undefined): TableCell {
  if (judged === undefined) return "excluded";
  const { verdict, measure, estimate } = judged;
  if (verdict === "undecided" || verdict === "no-evidence") return verdict.replace("-", " ");
  return { text: `${verdict}: ${worstText(measure, [estimate])}`, means: verdict === "met" ? "ok" : "bad" };
}

function worstText(name: string, estimates: readonly Estimate[]): string {
  if (estimates.some(({ endlessCount }) => endlessCount !== undefined)) return "no end";
  const values = estimates.flatMap((each) => each.perRun?.worst.value ?? withFailures(each).value ?? []);
  const worst = measureByName(name)?.better === "more" ? Math.min : Math.max;
  return measured(name, values.length === 0 ? null : worst(...values));
}
