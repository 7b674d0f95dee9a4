/** The table with which a report begins: a row for each candidate, with its worst figures. */
import { counted } from "../../../campaign/report/text/units.ts";
import { measureByName } from "../../../engine/check/measures/index.ts";
import { testsTolerances } from "../../../engine/check/measures/tolerance.ts";
import { isUndecided, type JudgedBound, type JudgedCandidate, standingBounds } from "../../study/cheapest.ts";
import type { StudyReport } from "../../study/explore.ts";
import { MONTHLY_COST } from "../../study/hardware.ts";
import { cheapestFirst } from "../../study/ranking.ts";
import { type Estimate, NO_ESTIMATE, withFailures } from "../../study/statistics.ts";
import { seedCountOf } from "../../study/study-row.ts";
import { dollars, measured, operationsText } from "./figures.ts";
import type { NotedTable, RichCell } from "./noted-table.ts";

export interface CandidateTable extends NotedTable {
  readonly rows: readonly (readonly RichCell[])[];
  /** How many of the last columns play no part in the decision. A screen leaves out those that do not fit. */
  readonly optionalCount: number;
}

/**
 * The candidates against the bounds, best first, followed by their cost and their other measures.
 *
 * @param leading the measures to show first, for a report that has no verdicts yet
 */
export function candidateTable(report: StudyReport, leading: readonly string[] = []): CandidateTable {
  const { search, policies, measures, rows, conditions, years } = report;
  const candidates: readonly JudgedCandidate[] =
    search?.candidates ?? policies.map((policy) => ({ policy, cost: null, eliminatedBy: null, bounds: [] }));
  const cost = search?.cost ?? null;
  const judged = candidates.flatMap(({ bounds }) => bounds);
  const bounds = [...new Set(judged.map(({ bound }) => bound))];
  const pending = measures.filter((_, index) => rows.every(({ estimates }) => estimates[index]?.isPending));
  const others = [...new Set([...leading, ...measures])].filter(
    (name) => name !== cost && !pending.includes(name) && !judged.some(({ measure }) => measure === name),
  );
  const rank = (each: JudgedCandidate): number =>
    each.eliminatedBy === null ? 0 : isUndecided(each) ? 1 : 2;
  const ranked = candidates.toSorted(
    (a, b) =>
      // Of the values that failed, those next to the answer matter most.
      rank(a) - rank(b) || (a.inRange && rank(a) > 0 ? cheapestFirst(b, a) : cheapestFirst(a, b)),
  );
  const isCalm = rows.some(({ parts, curves }) => parts.faults === "none" && !curves.faulty.some(Boolean));
  const scope = (_: string, name: string): string =>
    name === "none" && isCalm ? ", no faults" : ` in "${name}"`;
  const source = testsTolerances({ measures, years }) ? "" : ", as declared";
  const tolerances = new Set(policies.map((policy) => toleranceText(rows, policy)));
  const seedCounts = new Set(policies.map((policy) => seedCountOf(report, policy)));

  function cellsOf(candidate: JudgedCandidate): RichCell[] {
    const { policy, monthlyDollars, eliminatedBy } = candidate;
    const own = rows.filter((row) => row.policy === policy);
    const estimatesOf = (name: string): Estimate[] =>
      own.flatMap((row) => row.estimates[measures.indexOf(name)] ?? []);
    return [
      { text: eliminatedBy?.failure === undefined ? policy : `${policy}, excluded` },
      ...bounds.map((text) => boundCell(standingBounds(candidate).find(({ bound }) => bound === text))),
      { text: monthlyDollars === undefined ? "" : dollars(monthlyDollars) },
      { text: measured(cost ?? "", candidate.cost) },
      { text: seedCounts.size > 1 && own.length > 0 ? String(seedCountOf(report, policy)) : "" },
      { text: tolerances.size > 1 && search !== null ? toleranceText(rows, policy) : "" },
      ...others.map((name) => figureCell(name, worstOf(name, estimatesOf(name)))),
    ];
  }

  return {
    title: seedCounts.size === 1 ? `Results of ${counted([...seedCounts][0] ?? 0, "seed")}` : "Results",
    head: [
      "policy",
      ...bounds.map((text) => text.replace(/ in (\S+)$/, scope)),
      cost === MONTHLY_COST ? "hardware" : "per month",
      `cost: ${cost === "messages" ? "messages/op" : cost}`,
      "seeds",
      `failures tolerated${source}`,
      ...others,
    ],
    optionalCount: search === null ? 0 : others.length + (tolerances.size > 1 ? 1 : 0),
    rows: withoutRepeatedCounts(ranked.map(cellsOf)),
    notes: [
      ...(pending.length === 0 ? [] : [`Not measured yet: ${pending.join(", ")}.`]),
      ...(search === null && years !== undefined
        ? ["Availability is that of the runs, before nodeFailures and frequencies make it a yearly figure."]
        : []),
      ...(conditions.length === 1
        ? []
        : [
            `Each figure is the worst of ${conditions.length} conditions${cost === null ? "" : ", but the cost is their mean"}.`,
          ]),
      ...[...tolerances].flatMap((text) =>
        tolerances.size === 1 && text ? `Failures tolerated by each${source}: ${text}.` : [],
      ),
    ],
  };
}

/** Leaves out a column's counts of operations if an earlier column shows the same ones in every row. */
function withoutRepeatedCounts(rows: readonly (readonly RichCell[])[]): RichCell[][] {
  const counts = (rows[0] ?? []).map((_, column) => JSON.stringify(rows.map((row) => row[column]?.details)));
  const isFirst = counts.map((text, column) => counts.indexOf(text) === column);
  return rows.map((row) =>
    row.map(({ details, ...cell }, column) => ({ ...cell, ...(isFirst[column] && details && { details }) })),
  );
}

/**
 * Says how many failed nodes and zones a policy survives, as in "1 node" or "reads 2 nodes, writes 0 nodes".
 */
function toleranceText(rows: StudyReport["rows"], policy: string): string {
  const all = rows.flatMap((row) => (row.policy === policy && row.tolerance) || []);
  const hasZones = rows.some((row) => (row.hasZones ?? row.regions) !== undefined);
  const [reads, writes] = (["read", "write"] as const).map((kind) => {
    const [nodes = 0, zones = 0] = (["Nodes", "Zones"] as const).map((unit) =>
      Math.min(...all.map((each) => each[`${kind}${unit}`])),
    );
    if (zones > 0) return `${counted(nodes, "node")} or ${counted(zones, "zone")}`;
    return counted(nodes, "node") + (hasZones && nodes > 0 ? " but not a whole zone" : "");
  });
  return all.length === 0 ? "" : reads === writes ? `${reads}` : `reads ${reads}, writes ${writes}`;
}

function boundCell(judged: JudgedBound | undefined): RichCell {
  if (judged === undefined) return { text: "excluded" };
  const { verdict, measure, estimate, bound } = judged;
  const cell = figureCell(measure, estimate);
  if (verdict === "no-evidence") return { text: "no evidence" };
  if (verdict === "undecided") return { ...cell, text: `undecided: ${cell.text}` };
  if (estimate.shortRun?.isAboveZero === true && !estimate.value) return { text: verdict, means: "bad" };
  if (verdict === "missed")
    return { ...cell, text: `missed: ${cell.text === "failed" ? "ops failed" : cell.text}`, means: "bad" };
  if (estimate.isDeclared) return { text: "guaranteed, not tested", means: "ok" };
  // No number of runs can prove a bound of zero.
  return {
    ...cell,
    text: /(?<!>)=\s*0(?![.\d])/.test(bound) ? "none seen" : `met: ${cell.text}`,
    means: "ok",
  };
}

function figureCell(name: string, estimate: Estimate): RichCell {
  if (estimate.isPending) return { text: "not measured" };
  const text = estimate.endlessCount === undefined ? measured(name, shownValue(estimate)) : "endless";
  const counts = text === "-" ? "" : operationsText(estimate);
  return { text, ...(counts && { details: [`(${counts})`] }) };
}

function shownValue(estimate: Estimate): number | null {
  return estimate.perRun?.worst.value ?? withFailures(estimate).value;
}

function worstOf(name: string, estimates: readonly Estimate[]): Estimate {
  const sign = measureByName(name)?.better === "more" ? -1 : 1;
  const badness = (each: Estimate): number =>
    each.endlessCount === undefined ? sign * (shownValue(each) ?? -sign * Infinity) : Infinity;
  return estimates.reduce(
    (worst, each) => (badness(each) > badness(worst) ? each : worst),
    estimates[0] ?? NO_ESTIMATE,
  );
}
